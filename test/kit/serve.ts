import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** An HTTP server on a free port of 127.0.0.1. A handler that throws breaks the connection. */
export async function serve(
  handle: (body: string, response: ServerResponse, request: IncomingMessage) => unknown,
) {
  const server = createServer((request, response) => {
    text(request)
      .then((body) => handle(body, response, request))
      .catch(() => response.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: async (): Promise<void> => {
      server.closeAllConnections();
      await once(server.close(), "close");
    },
  };
}
