import rateLimit from "@fastify/rate-limit";
import websocket from "@fastify/websocket";
import { refuse } from "@quorate/api";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/** What a WebSocket is answered with; the token that is offered beside it is never sent back. */
export const EVENTS_SUBPROTOCOL = "quorate.events.v1";

/** Rate limits and WebSockets, for the routes that are added after it. */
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
    // Its own would call back twice. Listeners are told by their feed; here only new ones are refused.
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
