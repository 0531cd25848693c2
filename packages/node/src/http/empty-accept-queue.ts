import type { Server } from "node:http";
import type { Clock } from "@quorate/core/ports";

const QUIET_MS = 5;
/**
 * Consecutive waits without a new connection after which the queue is considered empty. The first
 * wait may fall between two of the event loop's polls for connections, the second cannot, and the
 * third is a margin.
 */
const QUIET_TURNS = 3;
const WAIT_MS_MAX = 5_000;

/**
 * Accepts the connections in the kernel's queue, so that their requests get an answer instead of a
 * reset when the port closes. Node accepts one connection per turn of its event loop, and turns are
 * long under load. Returns after a few turns without a new connection, or after 5 s if clients keep
 * arriving.
 */
export async function emptyAcceptQueue(
  server: Server,
  { clock }: { readonly clock: Clock },
): Promise<void> {
  let takenIn = 0;
  const count = (): void => {
    takenIn++;
  };
  server.on("connection", count);
  const untilMs = clock.monotonicMs() + WAIT_MS_MAX;
  try {
    for (let quiet = 0; quiet < QUIET_TURNS && clock.monotonicMs() < untilMs;) {
      const before = takenIn;
      await clock.sleep(QUIET_MS);
      quiet = takenIn === before ? quiet + 1 : 0;
    }
  } finally {
    server.off("connection", count);
  }
}
