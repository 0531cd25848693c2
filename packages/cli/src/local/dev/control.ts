import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { CliError, describeError } from "../../shell/failure.ts";

// The local HTTP channel over which `dev stop` and `dev restart` reach the supervisor, which is the
// parent of the cluster's processes.

export type Action = "stop" | "restart";

/**
 * Serves stop and restart requests, one at a time. The URL contains a secret, so only a reader of
 * the state file can send them.
 */
export async function takeOrders(carryOut: (action: Action, part: string) => Promise<void>) {
  const secret = randomUUID();
  let last: Promise<unknown> = Promise.resolve();
  const server = createServer(({ url = "" }, response) => {
    const [, given, action, part = ""] = url.split("/");
    if (given !== secret || (action !== "stop" && action !== "restart"))
      return void response.writeHead(404).end();
    last = last
      .then(() => carryOut(action, part))
      .catch((error: unknown) => response.writeHead(500).write(describeError(error)))
      .then(() => response.end());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secret}`,
    [Symbol.asyncDispose]: () => last.then(() => server.close().closeAllConnections()),
  };
}

/**
 * Asks the supervisor to stop or restart a part of the cluster, and resolves when that is done.
 * @throws CliError with the supervisor's error message
 */
export async function order(controlUrl: string, action: Action, part: string): Promise<void> {
  const url = `${controlUrl}/${action}/${encodeURIComponent(part)}`;
  const response = await fetch(url, { method: "POST" });
  if (!response.ok) throw new CliError(await response.text());
}
