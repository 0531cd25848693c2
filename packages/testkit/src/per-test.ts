import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** The path of a file in a new folder, which goes when the running test ends. */
export function scratchFile(name: string): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-test-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return join(directory, name);
}

/** An HTTP server on the loopback address, until `close` or the end of the running test. */
export async function loopbackServer(answer: RequestListener) {
  const server = createServer(answer).listen(0, "127.0.0.1");
  const close = (): void => server.close().closeAllConnections();
  onTestFinished(close);
  await once(server, "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}
