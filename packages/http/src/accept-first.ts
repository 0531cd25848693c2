import { setImmediate as endOfTurn } from "node:timers/promises";
import type { FastifyInstance } from "fastify";
import { HTTP_LIMITS } from "./limits.ts";

/**
 * Holds requests with a token while connections wait in the kernel. Call it after `guardRoutes`.
 *
 * Node accepts one connection in each turn of its event loop, but serves all that it has. So clients that keep a
 * process busy would keep out new ones and probes for minutes. Without their requests the turns are short.
 */
export function acceptFirst(app: FastifyInstance): void {
  let accepted = 0;
  let accepting: Promise<void> | null = null;
  const acceptRest = async (): Promise<void> => {
    const { connections, ms } = HTTP_LIMITS.httpAcceptMax;
    const [last, untilMs] = [accepted + connections, performance.now() + ms];
    await endOfTurn();
    // A whole turn without a new connection shows that none waits.
    for (let seen = 0; seen < accepted && accepted < last && performance.now() < untilMs; ) {
      seen = accepted;
      await endOfTurn();
    }
    accepting = null;
  };
  app.server.on("connection", () => {
    accepted++;
    accepting ??= acceptRest();
  });
  // The body is read by now, so the wait does not count against the time to receive it.
  app.addHook("preHandler", async ({ caller }) => {
    if (caller !== "") await accepting;
  });
}
