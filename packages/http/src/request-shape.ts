import { refuse } from "@quorate/api";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/** Refuses shapes that no route takes. Routes can rely on it: a query parameter is one string, and a body is shallow. */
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
