import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished } from "vitest";

// Endpoints that lie, lag or break off: what no real node does on demand.

/** An answer that is no result. */
class Other {
  readonly write: (response: ServerResponse, id: unknown) => void;
  constructor(write: Other["write"]) {
    this.write = write;
  }
}

const rpc = (body: object) =>
  new Other((response, id) => response.end(JSON.stringify({ jsonrpc: "2.0", id, ...body })));

export const refusal = (message: string, code = -32_000, data?: unknown) =>
  rpc({ error: { code, message, data } });
export const http = (status: number, body: string | Buffer = "", headers = {}) =>
  new Other((response) => response.writeHead(status, headers).end(body));
export const HANG = new Other(() => {});

interface Request extends Pick<IncomingMessage, "url" | "headers"> {
  readonly method: string;
  readonly params: readonly unknown[];
}

/** A result, another answer, or a function that gives one. Undefined leaves it to the next script. */
export type Answer = ((request: Request) => unknown) | Other | Json | undefined;
type Json = string | number | null | readonly unknown[] | Readonly<Record<string, unknown>>;

/** Answers by method. "*" is asked first, for every method. */
export type Script = Readonly<Record<string, Answer>>;

/** An HTTP endpoint that answers by the first script that has an answer. It closes when the test ends. */
export async function serve(...scripts: readonly Script[]) {
  const seen: Request[] = [];
  const answerTo = async (request: Request): Promise<Other> => {
    for (const one of scripts.flatMap((script) => [script["*"], script[request.method]])) {
      const answer = typeof one === "function" ? await one(request) : one;
      if (answer !== undefined) return answer instanceof Other ? answer : rpc({ result: answer });
    }
    return refusal("Method not found", -32_601);
  };
  const server = createServer(async (incoming, response) => {
    const body = await text(incoming).catch(() => null);
    // The client has given up.
    if (body === null) return;
    const { id, method, params } = JSON.parse(body);
    const request = { method, params, url: incoming.url, headers: incoming.headers };
    seen.push(request);
    (await answerTo(request)).write(response, id);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const close = async (): Promise<void> => {
    await new Promise((resolve) => server.close(resolve).closeAllConnections());
  };
  onTestFinished(close);
  const count = (method: string): number => seen.filter((one) => one.method === method).length;
  return { url: `http://${host}`, host, seen, count, close };
}

/** Checks that a call ends with the signal's reason, before the endpoint is asked and while it is. */
export async function endsWithSignal(call: (url: string, signal: AbortSignal) => Promise<unknown>) {
  const [controller, reason] = [new AbortController(), new Error("lease lost")];
  const { url, seen } = await serve({ "*": () => controller.abort(reason) }, { "*": HANG });
  await expect(call(url, AbortSignal.abort(reason))).rejects.toBe(reason);
  expect(seen).toEqual([]);
  await expect(call(url, controller.signal)).rejects.toBe(reason);
  expect(seen).toHaveLength(1);
}
