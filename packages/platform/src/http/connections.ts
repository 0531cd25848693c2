import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { Server as TlsServer } from "node:tls";
import { RETRY_AFTER_SECONDS, refuse } from "@quorate/api";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";
import { sendRefusal } from "./serve-route.ts";

const TOKENLESS = "";

/** Connections with their latest response, if any. The least recently used one comes first. */
type Pool = Map<Socket, ServerResponse | null>;

const endsOf = (socket: Socket): string =>
  `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;

/**
 * Limits the open connections per token. Callers without a token share one pool, and connections
 * that have yet to send a request share another, so no caller can lock out one with another token.
 *
 * A full pool closes its least recently used idle connection. If it has none, the new request gets
 * 503. Call this after `guardRoutes`, which identifies the caller.
 * @returns functions that close the connections, including WebSockets, which node:http stops
 * tracking
 */
export function limitConnections(app: FastifyInstance) {
  const max = HTTP_LIMITS.httpConnectionsPerCallerMax;
  const newcomers: Pool = new Map();
  const tokenless: Pool = new Map();
  const pools = new Map([[TOKENLESS, tokenless]]);
  const poolOf = new Map<Socket, Pool>();
  const forget = (socket: Socket): void => {
    poolOf.get(socket)?.delete(socket);
    poolOf.delete(socket);
  };
  const isIdle = (pool: Pool, response: ServerResponse | null): boolean => {
    if (response === null) return true;
    // A caller without a token must not keep the probes out by reading its answers slowly.
    return pool === tokenless ? response.writableEnded : response.writableFinished;
  };
  /** Moves a connection to the end of a pool. Returns false if the pool is full of busy ones. */
  const admit = (socket: Socket, pool: Pool, response: ServerResponse | null): boolean => {
    if (pool.size >= max && !pool.has(socket)) {
      const [idle] = pool.entries().find(([, latest]) => isIdle(pool, latest)) ?? [];
      if (idle === undefined) return false;
      forget(idle.destroy());
    }
    forget(socket);
    poolOf.set(socket, pool.set(socket, response));
    return true;
  };
  const track = (socket: Socket): void => {
    // Node removes its own error listener on an upgrade request. Without this one, a connection
    // reset would then crash the process.
    socket.on("error", () => undefined);
    socket.once("close", () => forget(socket));
    admit(socket, newcomers, null);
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
  app.addHook("onRequest", async ({ socket, caller }, reply) => {
    if (!poolOf.has(socket)) return;
    const pool: Pool = pools.get(caller) ?? new Map();
    pools.set(caller, pool);
    if (admit(socket, pool, reply.raw)) return;
    reply.headers({ connection: "close", "retry-after": RETRY_AFTER_SECONDS });
    await sendRefusal(reply, refuse("TOO_MANY_CONNECTIONS", { max }));
  });
  return {
    closeTokenless: () => {
      for (const socket of [...newcomers.keys(), ...tokenless.keys()]) socket.destroy();
    },
    closeAll: () => {
      for (const socket of poolOf.keys()) socket.destroy();
    },
  };
}
