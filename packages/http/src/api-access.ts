import { statSync } from "node:fs";
import { type Refusal, refuse } from "@quorate/api";
import type { Logger } from "@quorate/ports";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { type ApiRole, type ApiToken, holderOf, readTokensFile } from "./api-tokens.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { sendRefusal } from "./serve-route.ts";

/** Who may use a route: anybody at all, or the holders of a role. */
export type RouteAccess = "open" | ApiRole;

declare module "fastify" {
  interface FastifyContextConfig {
    /** GET needs `read` and all else `operate`, unless it is said here. */
    access?: RouteAccess;
  }
  interface FastifyRequest {
    /** The token's name; empty on an open route. */
    caller: string;
  }
}

/** The tokens in force. */
export type TokenSource = () => readonly ApiToken[];

/**
 * The tokens of a file, read now and again when it has changed: a token is given or taken away without a restart. A file
 * that has become unusable leaves those in force that were, and is told in the log.
 * @throws TelemetryError TOKENS_FILE when it is unusable now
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
      logger.info("api tokens read again", { tokens: tokens.length });
    } catch (error) {
      logger.error("api tokens could not be read again; the ones before stay in force", { error });
    }
    return tokens;
  };
}

function versionOf(path: string): string {
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? "none" : `${stat.mtimeMs}/${stat.size}/${stat.ino}/${stat.mode}`;
}

/**
 * Refuses a request that lacks the token for its route. This is the first hook, so no body is read before it.
 * Addresses and the headers Host and Origin play no part: a browser never adds a token for another site.
 */
export function guardRoutes(app: FastifyInstance, tokens: TokenSource): void {
  app.decorateRequest("caller", "");
  app.addHook("onRequest", async (request, reply) => {
    const access = accessOf(request);
    const verdict = access === "open" ? "" : judgeToken(request, access, tokens());
    if (typeof verdict === "string") request.caller = verdict;
    // A response without a socket waits behind another one. One packet could order a thousand of them.
    if (request.caller === "" && reply.raw.socket === null) {
      request.socket.destroy();
      reply.hijack();
    } else if (typeof verdict !== "string") {
      if (verdict.status === 401) reply.header("www-authenticate", 'Bearer realm="quorate"');
      // To keep the connection, Node would have to read the body.
      reply.header("connection", "close");
      await sendRefusal(reply, verdict);
    }
  });
  // A connection that was to be upgraded and was answered instead is no longer the HTTP server's: nobody else would end it.
  app.addHook("onResponse", async ({ raw }) => {
    if (raw.headers.upgrade !== undefined) raw.socket.destroySoon();
  });
}

function accessOf({ is404, method, headers, routeOptions }: FastifyRequest): RouteAccess {
  if (is404) return "read";
  const { access = method === "GET" || method === "HEAD" ? "read" : "operate" } =
    routeOptions.config;
  const hasBody = "transfer-encoding" in headers || Number(headers["content-length"]) > 0;
  // An open route takes neither a body nor a WebSocket from a stranger.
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

/** What a browser's WebSocket offers its token as, for it can send no header: a subprotocol of this prefix. */
export const TOKEN_SUBPROTOCOL = "quorate.token.";

function bearerOf({ headers }: FastifyRequest): string | null {
  const bearer = /^bearer +([A-Za-z0-9._~+/=-]{1,200})$/i.exec(headers.authorization ?? "");
  if (bearer?.[1] !== undefined) return bearer[1];
  if (headers.upgrade === undefined) return null;
  const offered = (headers["sec-websocket-protocol"] ?? "").split(",").map((word) => word.trim());
  const own = offered.find((word) => word.startsWith(TOKEN_SUBPROTOCOL));
  return own === undefined ? null : own.slice(TOKEN_SUBPROTOCOL.length);
}
