import type { Socket } from "node:net";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "../limits.ts";
import type { TokenSource } from "./token-file.ts";

/**
 * Closes each connection that has used a token which is no longer valid. A token is checked when a
 * request begins, so an event stream, a WebSocket or a long poll would otherwise outlive it. Call
 * this after `guardRoutes`, which identifies the token.
 */
export function closeRevokedConnections(app: FastifyInstance, tokens: TokenSource): void {
  // All of a connection's tokens count, because a later request can be pipelined behind a stream.
  const hashesOf = new Map<Socket, Set<string>>();
  app.addHook("onRequest", ({ socket, tokenHash }, _reply, done) => {
    if (tokenHash === null || socket.destroyed) return done();
    const hashes = hashesOf.get(socket) ?? new Set();
    if (hashes.size === 0) socket.once("close", () => hashesOf.delete(socket));
    hashesOf.set(socket, hashes.add(tokenHash));
    done();
  });

  let enforced: ReturnType<TokenSource> | undefined;
  const enforce = (): void => {
    const current = tokens();
    if (current === enforced) return;
    enforced = current;
    const valid = new Set(current instanceof Error ? [] : current.map(({ sha256 }) => sha256));
    for (const [socket, hashes] of hashesOf) if (!hashes.isSubsetOf(valid)) socket.destroy();
  };
  // This timer also keeps an idle process polling its token file.
  let timer: NodeJS.Timeout | undefined;
  app.addHook("onListen", async () => {
    timer = setInterval(enforce, HTTP_LIMITS.tokensPollMs).unref();
  });
  app.addHook("onClose", async () => clearInterval(timer));
}
