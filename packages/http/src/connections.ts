import type { Socket } from "node:net";
import { Server as TlsServer } from "node:tls";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

const TOKENLESS = "";

const endsOf = (socket: Socket): string =>
  `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;

/**
 * Limits the open connections per token, with one shared pool for callers without a token. A new
 * connection is never refused: it evicts the same caller's least recently used one, so no caller
 * can lock out another. Call this after `guardRoutes`, which identifies the caller.
 * @returns functions that close the connections, including WebSockets, which node:http stops
 * tracking
 */
export function limitConnections(app: FastifyInstance) {
  const pools = new Map<string, Set<Socket>>();
  const poolOf = new Map<Socket, Set<Socket>>();
  const forget = (socket: Socket): void => {
    poolOf.get(socket)?.delete(socket);
    poolOf.delete(socket);
  };
  const assign = (socket: Socket, caller: string): void => {
    forget(socket);
    const pool = pools.get(caller) ?? new Set();
    pools.set(caller, pool.add(socket));
    poolOf.set(socket, pool);
    const [oldest = socket] = pool;
    if (pool.size > HTTP_LIMITS.httpConnectionsPerCallerMax) forget(oldest.destroy());
  };
  const track = (socket: Socket): void => {
    // Node removes its own error listener on an upgrade request. Without this one, a connection
    // reset would then crash the process.
    socket.on("error", () => undefined);
    socket.once("close", () => forget(socket));
    assign(socket, TOKENLESS);
  };
  app.server.on("connection", track);
  if (app.server instanceof TlsServer) {
    // After the handshake, requests arrive on another socket object, which takes over the place.
    const handshakes = new Map<string, Socket>();
    app.server.on("connection", (socket: Socket) => {
      const ends = endsOf(socket);
      handshakes.set(ends, socket);
      socket.once("close", () => handshakes.get(ends) === socket && handshakes.delete(ends));
    });
    app.server.prependListener("secureConnection", (secure: Socket) => {
      const bare = handshakes.get(endsOf(secure));
      if (bare !== undefined) forget(bare);
      track(secure);
    });
  }
  app.addHook("onRequest", async ({ socket, caller }) => {
    if (poolOf.has(socket)) assign(socket, caller);
  });
  return {
    closeTokenless: () => {
      for (const socket of pools.get(TOKENLESS) ?? []) socket.destroy();
    },
    closeAll: () => {
      for (const socket of poolOf.keys()) socket.destroy();
    },
  };
}
