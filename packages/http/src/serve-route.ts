import { type Answer, type Checked, checkRequest, Refusal, type Route } from "@quorate/api";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

const COSTLY = { rateLimit: { max: HTTP_LIMITS.apiCostlyPerSecondMax, timeWindow: 1_000 } };

/** A text is JSON already, and is sent byte for byte. */
type Outcome<R extends Route> = Answer<R> | Refusal | string;

export type Handler<R extends Route> = (
  request: Checked<R>,
  reply: Pick<FastifyReply, "code" | "header">,
  headers?: FastifyRequest["headers"],
) => Outcome<R> | Promise<Outcome<R>>;

/**
 * Serves a route as its contract says. The handler sees only requests that pass the contract's checks.
 * @param refusalOf tells what an error of the handler means to a caller, or throws it again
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
      // A copy: V8 keeps the whole URL for a part of it, and caches keep thousands of ids.
      const params = structuredClone(request.params);
      const checked = checkRequest(route, { params, query: request.query, body: request.body });
      if (checked instanceof Refusal) return sendRefusal(reply, checked);
      const outcome = await Promise.try(handle, checked, reply, request.headers).catch(refusalOf);
      if (outcome instanceof Refusal) return sendRefusal(reply, outcome);
      return reply.type("application/json; charset=utf-8").send(outcome);
    },
  });
}

export function sendRefusal(reply: FastifyReply, { status, body }: Refusal): FastifyReply {
  return reply.code(status).send(body);
}
