import { once } from "node:events";
import { chmod, mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, onTestFinished } from "vitest";
import { stopAll } from "../child-registry.ts";

/** A directory for each test. All that the test started is stopped after it. @returns the path of something in it */
export function useScratch() {
  let directory = "";
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-devkit-"));
    // mkdtemp closes the directory to others; started by root, PostgreSQL is another user.
    await chmod(directory, 0o755);
    return () => stopAll().then(() => rm(directory, { recursive: true, force: true }));
  });
  return (...path: readonly string[]): string => join(directory, ...path);
}

/** Listens on a port until the test ends. */
export async function squat(port: number): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  onTestFinished(() => void server.close());
  await once(server.listen(port, "127.0.0.1"), "listening");
}
