import { Refusal, refuse } from "@quorate/api";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { type ApiRole, type ApiToken, holderOf } from "../api-tokens.ts";
import { sendRefusal } from "../serve-route.ts";
import type { TokenSource } from "./token-file.ts";

/** Who may use a route: "open" needs no token, and a role needs a token that grants it. */
export type RouteAccess = "open" | ApiRole;

declare module "fastify" {
  interface FastifyContextConfig {
    /**
     * The role that the route requires. Default: `read` for GET and HEAD, and `operate` for all
     * other methods.
     */
    access?: RouteAccess;
    /**
     * Judges a request that proves its sender in another way than by a token, and resolves to the
     * caller's name. It returns null for any other request, which then needs a token.
     */
    admit?: (request: FastifyRequest) => Promise<string | Refusal> | null;
    /** Whether the route answers while the process starts. Default: only if it is open. */
    servesEarly?: boolean;
  }
  interface FastifyRequest {
    /** The caller's name, which is usually its token's. Empty on a route that needs no token. */
    caller: string;
    /** The hash of the token that admitted the request. */
    tokenHash: string | null;
  }
}

/**
 * Refuses a request that lacks the token for its route. This hook runs before any body is read. The
 * client's address and the Host and Origin headers need no check, because a browser never attaches
 * a token to another site's request.
 */
export function guardRoutes(app: FastifyInstance, tokens: TokenSource): void {
  app.decorateRequest("caller", "");
  app.decorateRequest("tokenHash", null);
  app.addHook("onRequest", async (request, reply) => {
    const access = accessOf(request);
    let refusal: Refusal | null = null;
    if (access !== "open") {
      const admission = isPlainRead(request) ? request.routeOptions.config.admit?.(request) : null;
      const verdict = admission ? await admission : judgeToken(request, access, tokens());
      if (verdict instanceof Refusal) refusal = verdict;
      else if (typeof verdict === "string") request.caller = verdict;
      else {
        request.caller = verdict.name;
        request.tokenHash = verdict.sha256;
      }
    }
    // Drop unauthenticated connections that pipeline requests, since one packet could queue a
    // thousand responses. A pipelined response has no socket yet.
    if (request.caller === "" && reply.raw.socket === null) {
      request.socket.destroy();
      reply.hijack();
    } else if (refusal !== null) {
      if (refusal.status === 401) reply.header("www-authenticate", 'Bearer realm="quorate"');
      // Close the connection, because Node would have to read the body to keep it alive.
      reply.header("connection", "close");
      await sendRefusal(reply, refusal);
    }
  });
  // Close the socket of an upgrade request that got a plain HTTP response. The HTTP server no
  // longer owns that socket, so nothing else would.
  app.addHook("onResponse", async ({ raw }) => {
    if (raw.headers.upgrade !== undefined) raw.socket.destroySoon();
  });
}

function accessOf(request: FastifyRequest): RouteAccess {
  const { is404, method, routeOptions } = request;
  if (is404) return "read";
  const { access = method === "GET" || method === "HEAD" ? "read" : "operate" } =
    routeOptions.config;
  return access === "open" && !isPlainRead(request) ? "read" : access;
}

/** Even on a public route, a request with a body or a WebSocket upgrade needs a token. */
function isPlainRead({ headers }: FastifyRequest): boolean {
  const hasBody = "transfer-encoding" in headers || Number(headers["content-length"]) > 0;
  return !hasBody && !("upgrade" in headers);
}

/** The name of the valid token that a request to an open route carries, or null. */
export function tokenNameOf(request: FastifyRequest, tokens: TokenSource): string | null {
  const verdict = judgeToken(request, "read", tokens());
  return verdict instanceof Refusal ? null : verdict.name;
}

function judgeToken(
  request: FastifyRequest,
  access: ApiRole,
  tokens: ReturnType<TokenSource>,
): ApiToken | Refusal {
  const token = bearerOf(request);
  if (token === null) return refuse("TOKEN_MISSING");
  if (tokens instanceof Error) return refuse("TOKENS_UNUSABLE", { why: tokens.message });
  const holder = holderOf(token, tokens);
  if (holder === null) return refuse("TOKEN_UNKNOWN");
  if (access === "read" || holder.role === access) return holder;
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
