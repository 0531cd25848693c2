import type { FastifyInstance } from "fastify";
import { errorBody } from "./http-errors.ts";
import { TELEMETRY_LIMITS } from "./limits.ts";

/** Refuses shapes that no route takes. Routes can rely on it: a query parameter is one string, and a body is shallow. */
export function refuseOddShapes(app: FastifyInstance): void {
  app.addHook("preValidation", async ({ query, body }, reply) => {
    const depthMax = TELEMETRY_LIMITS.httpBodyDepthMax;
    const repeated = Object.entries(query ?? {}).find(([, value]) => Array.isArray(value));
    if (repeated !== undefined)
      await reply.code(400).send(errorBody("QUERY_INVALID", `${repeated[0]} must be given once`));
    else if (isDeeper(body, depthMax))
      await reply
        .code(400)
        .send(errorBody("INVALID_JSON", `the request body has more than ${depthMax} levels`));
  });
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1));
}
