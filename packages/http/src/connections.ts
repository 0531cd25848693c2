import type { Socket } from "node:net";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

const TOKENLESS = "";

/**
 * Bounds the connections of each token, and those without a token together. A new connection is never refused.
 * It replaces the least recently used one of the same caller, so no caller can keep another one out.
 * Call it after `guardRoutes`, which names the caller.
 * @returns ways to close them, WebSockets included, which node:http forgets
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
  app.server.on("connection", (socket) => {
    // Node removes its own listener at a request to upgrade. A reset must not end the process then.
    socket.on("error", () => undefined);
    socket.once("close", () => forget(socket));
    assign(socket, TOKENLESS);
  });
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
