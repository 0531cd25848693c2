import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { listen } from "./fixtures.ts";

/** A provider in front of a chain that demands `key` in a header, and echoes a wrong one. */
export async function startKeyedProvider(upstream: () => string, key: string) {
  const provider = {
    key,
    /** The path of each request, and whether it had the key. */
    requests: [] as { path: string; isAccepted: boolean }[],
  };
  const server = createServer(async (request, response) => {
    const given = request.headers["x-api-key"];
    const isAccepted = given === provider.key;
    provider.requests.push({ path: request.url ?? "", isAccepted });
    try {
      const body = await text(request);
      const error = { code: -32_000, message: `bad key ${String(given)}`, data: { given } };
      if (!isAccepted) return void response.writeHead(401).end(JSON.stringify({ error }));
      const headers = { "content-type": "application/json" };
      response.end(await (await fetch(upstream(), { method: "POST", headers, body })).text());
    } catch {
      response.destroy();
    }
  });
  const url = `http://${await listen(server)}`;
  return Object.assign(provider, {
    url,
    /** The content of a headers file with the present key. */
    headersText: (): string => `${url} x-api-key: ${provider.key}\n`,
    stop: (): void => server.close().closeAllConnections(),
  });
}
