import rateLimit from "@fastify/rate-limit";
import websocket from "@fastify/websocket";
import { refuse } from "@quorate/api";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/** The subprotocol that the server selects. The one that carries the token is never echoed back. */
export const EVENTS_SUBPROTOCOL = "quorate.events.v1";

/** Adds rate limiting and WebSocket support for all routes that are registered afterwards. */
export function addApiPlugins(app: FastifyInstance): void {
  app.register(rateLimit, {
    global: true,
    hook: "preParsing",
    max: HTTP_LIMITS.apiRequestsPerSecondMax,
    timeWindow: 1_000,
    cache: HTTP_LIMITS.apiCallersMax,
    keyGenerator: (request) => request.caller,
    addHeadersOnExceeding: {
      "x-ratelimit-limit": false,
      "x-ratelimit-remaining": false,
      "x-ratelimit-reset": false,
    },
    errorResponseBuilder: (_request, { max }) => refuse("RATE_LIMITED", { max }),
  });
  app.register(websocket, {
    // Replaces the plugin's default hook, which calls `done` twice. This only refuses new
    // connections: each feed closes its own listeners.
    preClose: (done) => {
      app.websocketServer.close();
      done();
    },
    options: {
      maxPayload: HTTP_LIMITS.feedRequestBytesMax,
      handleProtocols: (offered: Set<string>) =>
        offered.has(EVENTS_SUBPROTOCOL) ? EVENTS_SUBPROTOCOL : false,
    },
  });
}
