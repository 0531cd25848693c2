import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { CliError, describeError } from "../failure.ts";

// How `dev stop` and `dev restart` reach the supervisor, whose children the parts are.

export type Action = "stop" | "restart";

/** Carries out one order after another. Only a reader of the state file knows the URL. */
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

/** Resolves when the order is carried out. @throws CliError with the supervisor's reason */
export async function order(controlUrl: string, action: Action, part: string): Promise<void> {
  const url = `${controlUrl}/${action}/${encodeURIComponent(part)}`;
  const response = await fetch(url, { method: "POST" });
  if (!response.ok) throw new CliError(await response.text());
}
