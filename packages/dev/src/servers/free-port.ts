import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import { DevkitError, hasCode } from "./errors.ts";
import type { Cancellable } from "./wait-until.ts";

// Ports are chosen below the kernel's ephemeral range (32768-60999 on Linux, 49152-65535 on macOS).
// A port from listen(0) lies inside that range, so an outgoing connection could take it while a
// killed server is down, and prevent the server's restart.
const PORT_MIN = 20_000;
const PORT_MAX_EXCLUSIVE = 32_000;
const ATTEMPTS_MAX = 2_000;
const STARTS_MAX = 5;

// The last port handed out. Counting up from a random start keeps two concurrent server starts from
// getting the same port before either has bound it.
let last = randomInt(PORT_MIN, PORT_MAX_EXCLUSIVE);

// Ports are leased in blocks of this size, so that another process can't take the port of a server
// that is temporarily down. A lease is an abstract socket, which is released when its process ends.
const BLOCK_PORTS = 16;
const leases = new Map<number, Promise<boolean>>();

/**
 * Reserves the block of ports that contains `port`. Resolves to false only if another process has
 * reserved it.
 */
function leaseBlockOf(port: number): Promise<boolean> {
  const block = Math.floor(port / BLOCK_PORTS);
  const lease =
    leases.get(block) ??
    once(createServer().listen(`\0quorate/ports/${block}`).unref(), "listening").then(
      () => true,
      (error: NodeJS.ErrnoException) => error.code !== "EADDRINUSE",
    );
  leases.set(block, lease);
  return lease;
}

/**
 * Finds a TCP port on 127.0.0.1 that no process listens on and that this process was not given
 * before.
 *
 * Other processes that use this function won't get the port while this one lives. Any other program
 * may still take it, so the caller must retry if binding fails.
 */
export async function freePort({ signal }: Cancellable = {}): Promise<number> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    signal?.throwIfAborted();
    const port = last + 1 < PORT_MAX_EXCLUSIVE ? last + 1 : PORT_MIN;
    last = port;
    if ((await leaseBlockOf(port)) && (await listenProblem(port)) === null) return port;
  }
  throw new DevkitError("PORT_TAKEN", `no free TCP port found in ${ATTEMPTS_MAX} attempts`);
}

/**
 * Tries to listen on a port. Resolves to null on success, or else to the error code, such as
 * EADDRINUSE.
 */
export async function listenProblem(port: number, host = "127.0.0.1"): Promise<string | null> {
  const server = createServer().listen({ host, port, exclusive: true });
  return await once(server, "listening").then(
    () => once(server.close(), "close").then(() => null),
    (error: NodeJS.ErrnoException) => error.code ?? error.message,
  );
}

/**
 * Retries a server's start if another process took its ports first.
 * @param start must choose new ports at each attempt
 */
export async function onFreePorts<T>(
  start: (attempt: number) => Promise<T>,
  { isFixed = false } = {},
): Promise<T> {
  for (let attempt = 1; ; attempt++)
    try {
      return await start(attempt);
    } catch (error) {
      if (!hasCode(error, "PORT_TAKEN") || isFixed || attempt === STARTS_MAX) throw error;
    }
}
