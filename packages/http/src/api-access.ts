import { statSync } from "node:fs";
import { type Refusal, refuse } from "@quorate/api";
import type { Logger } from "@quorate/ports";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { type ApiRole, type ApiToken, holderOf, readTokensFile } from "./api-tokens.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { sendRefusal } from "./serve-route.ts";

/** Who may use a route: "open" needs no token, and a role needs a token that grants it. */
export type RouteAccess = "open" | ApiRole;

declare module "fastify" {
  interface FastifyContextConfig {
    /**
     * The role that the route requires. Default: `read` for GET and HEAD, and `operate` for all
     * other methods.
     */
    access?: RouteAccess;
  }
  interface FastifyRequest {
    /** The name of the request's token. Empty on a route that needs no token. */
    caller: string;
  }
}

/** Returns the currently valid tokens. */
export type TokenSource = () => readonly ApiToken[];

/**
 * Reads a token file, and reloads it when it changes, so that tokens can be added or revoked
 * without a restart. If a reload fails, the error is logged and the previous tokens stay valid.
 * @throws TelemetryError TOKENS_FILE if the first read fails
 */
export function tokensOf(path: string, logger: Logger): TokenSource {
  let version = versionOf(path);
  let tokens = readTokensFile(path);
  let lookedMs = performance.now();
  return () => {
    const nowMs = performance.now();
    if (nowMs - lookedMs < HTTP_LIMITS.tokensLookIntervalMs) return tokens;
    lookedMs = nowMs;
    const present = versionOf(path);
    if (present === version) return tokens;
    version = present;
    try {
      tokens = readTokensFile(path);
      logger.info("API tokens reloaded", { tokens: tokens.length });
    } catch (error) {
      logger.error("API tokens could not be reloaded; the previous ones stay in force", { error });
    }
    return tokens;
  };
}

function versionOf(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? "none" : `${stat.mtimeMs}/${stat.size}/${stat.ino}/${stat.mode}`;
}

/**
 * Refuses a request that lacks the token for its route. This is the first hook, so it runs before
 * any body is read. The client's address and the Host and Origin headers need no check, because a
 * browser never attaches a token to another site's request.
 */
export function guardRoutes(app: FastifyInstance, tokens: TokenSource): void {
  app.decorateRequest("caller", "");
  app.addHook("onRequest", async (request, reply) => {
    const access = accessOf(request);
    const verdict = access === "open" ? "" : judgeToken(request, access, tokens());
    if (typeof verdict === "string") request.caller = verdict;
    // Drop unauthenticated connections that pipeline requests, since one packet could queue a
    // thousand responses. A pipelined response has no socket yet.
    if (request.caller === "" && reply.raw.socket === null) {
      request.socket.destroy();
      reply.hijack();
    } else if (typeof verdict !== "string") {
      if (verdict.status === 401) reply.header("www-authenticate", 'Bearer realm="quorate"');
      // Close the connection, because Node would have to read the body to keep it alive.
      reply.header("connection", "close");
      await sendRefusal(reply, verdict);
    }
  });
  // Close the socket of an upgrade request that got a plain HTTP response. The HTTP server no
  // longer owns that socket, so nothing else would.
  app.addHook("onResponse", async ({ raw }) => {
    if (raw.headers.upgrade !== undefined) raw.socket.destroySoon();
  });
}

function accessOf({ is404, method, headers, routeOptions }: FastifyRequest): RouteAccess {
  if (is404) return "read";
  const { access = method === "GET" || method === "HEAD" ? "read" : "operate" } =
    routeOptions.config;
  const hasBody = "transfer-encoding" in headers || Number(headers["content-length"]) > 0;
  // Even on a public route, a request with a body or a WebSocket upgrade needs a token.
  return access === "open" && (hasBody || "upgrade" in headers) ? "read" : access;
}

function judgeToken(
  request: FastifyRequest,
  access: ApiRole,
  tokens: readonly ApiToken[],
): string | Refusal {
  const token = bearerOf(request);
  const holder = token === null ? null : holderOf(token, tokens);
  if (holder === null) return refuse(token === null ? "TOKEN_MISSING" : "TOKEN_UNKNOWN");
  if (access === "read" || holder.role === access) return holder.name;
  return refuse("ROLE_MISSING", { needed: access, name: holder.name, role: holder.role });
}

/**
 * A browser's WebSocket can't send headers, so it passes its token as a subprotocol with this
 * prefix.
 */
export const TOKEN_SUBPROTOCOL = "quorate.token.";

function bearerOf({ headers }: FastifyRequest): string | null {
  const bearer = /^bearer +([A-Za-z0-9._~+/=-]{1,200})$/i.exec(headers.authorization ?? "");
  if (bearer?.[1] !== undefined) return bearer[1];
  if (headers.upgrade === undefined) return null;
  const offered = (headers["sec-websocket-protocol"] ?? "").split(",").map((word) => word.trim());
  const own = offered.find((word) => word.startsWith(TOKEN_SUBPROTOCOL));
  return own === undefined ? null : own.slice(TOKEN_SUBPROTOCOL.length);
}
