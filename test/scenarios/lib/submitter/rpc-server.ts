import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

/** A server on the loopback address, outside a test runner. Where `serve` fails, the connection is cut. */
export async function startRpcServer(
  serve: (body: unknown, response: ServerResponse) => Promise<unknown>,
) {
  const server = createServer((request, response) => {
    json(request)
      .then((body) => serve(body, response))
      .catch(() => response.destroy());
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const stop = async (): Promise<void> => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, stop };
}

export const reply = (response: ServerResponse, id: unknown, answer: object): ServerResponse =>
  response
    .writeHead(200, { "content-type": "application/json" })
    .end(JSON.stringify({ jsonrpc: "2.0", id, ...answer }));
