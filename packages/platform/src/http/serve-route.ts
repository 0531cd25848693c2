import { Readable } from "node:stream";
import { type Answer, type Checked, checkRequest, Refusal, type Route } from "@quorate/api";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

const COSTLY = { rateLimit: { max: HTTP_LIMITS.apiCostlyPerSecondMax, timeWindow: 1_000 } };

/**
 * The result of a route's handler. A string is taken as serialized JSON, and is sent unchanged. A
 * stream is sent with the headers that the handler has set.
 */
type Outcome<R extends Route> = Answer<R> | Refusal | string | Readable;

export type Handler<R extends Route> = (
  request: Checked<R>,
  reply: Pick<FastifyReply, "code" | "header"> & Partial<Pick<FastifyReply, "raw">>,
  headers?: FastifyRequest["headers"],
) => Outcome<R> | Promise<Outcome<R>>;

/**
 * Registers a route from its API contract. The handler sees only requests that pass the contract's
 * validation.
 * @param refusalOf maps a handler's error to the response for the caller, or rethrows it
 */
export function serve<R extends Route>(
  app: FastifyInstance,
  route: R,
  handle: Handler<R>,
  refusalOf?: (error: unknown) => Refusal,
): void {
  const { method, path, access, costly, bodyBytesMax } = route;
  app.route({
    method,
    url: path,
    config: { access, ...(costly ? COSTLY : {}) },
    ...(bodyBytesMax === undefined ? {} : { bodyLimit: bodyBytesMax }),
    handler: async (request, reply) => {
      // Copy the parameters: a V8 substring keeps the whole URL in memory, and caches hold
      // thousands of ids.
      const params = structuredClone(request.params);
      const checked = checkRequest(route, { params, query: request.query, body: request.body });
      if (checked instanceof Refusal) return sendRefusal(reply, checked);
      const outcome = await Promise.try(handle, checked, reply, request.headers).catch(refusalOf);
      if (outcome instanceof Refusal) return sendRefusal(reply, outcome);
      if (outcome instanceof Readable) return reply.send(outcome);
      return reply.type("application/json; charset=utf-8").send(outcome);
    },
  });
}

export function sendRefusal(reply: FastifyReply, { status, body }: Refusal): FastifyReply {
  return reply.code(status).send(body);
}
