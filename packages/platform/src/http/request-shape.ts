import { refuse } from "@quorate/api";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/**
 * Refuses repeated query parameters and deeply nested bodies, so that every route can assume single
 * strings and a shallow body.
 */
export function refuseOddShapes(app: FastifyInstance): void {
  app.addHook("preValidation", async ({ query, body }) => {
    const depthMax = HTTP_LIMITS.httpBodyDepthMax;
    const [repeated] = Object.entries(query ?? {}).find(([, value]) => Array.isArray(value)) ?? [];
    if (repeated !== undefined)
      throw refuse("QUERY_INVALID", { why: `${repeated} must be given once` });
    if (isDeeper(body, depthMax))
      throw refuse("INVALID_JSON", { problem: `has more than ${depthMax} levels` });
  });
}

function isDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeper(inner, levels - 1));
}
