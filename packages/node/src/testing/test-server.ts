import { NODE_API } from "@quorate/api";
import { createApiToken, createMetrics, createOpsServer } from "@quorate/telemetry";
import { assertDocumented, memoryLogger } from "@quorate/testkit";

/** A server without the node's routes. `ask` sends a token, and checks the answer against the contract. */
export function testServer() {
  const { token, entry } = createApiToken("test", "read");
  const headers = { authorization: `Bearer ${token}` };
  const server = createOpsServer({
    host: "127.0.0.1",
    port: 0,
    metrics: createMetrics(),
    logger: memoryLogger(),
    version: "0",
    checks: () => [],
    tokens: () => [entry],
    api: NODE_API,
  });
  const ask = async (url: string) => {
    const response = await server.app.inject({ headers, url });
    assertDocumented(NODE_API, "GET", url, response);
    return { status: response.statusCode, text: response.body, json: response.json() };
  };
  return { ...server, headers, ask };
}

export type TestServer = ReturnType<typeof testServer>;
