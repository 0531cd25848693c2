import { NODE_API } from "@quorate/api";
import type { Charter } from "@quorate/core";
import { createApiToken, createOpsServer } from "@quorate/platform/http";
import { createMetrics } from "@quorate/platform/telemetry";
import {
  assertDocumented,
  MemoryTallyStore,
  memoryLogger,
  SharedTally,
  SimClock,
} from "@quorate/testkit";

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

/** A cluster's etcd in memory. It is away while `etcd.isAway` is set. */
export async function testTally(charter: Charter) {
  const clock = new SimClock();
  const shared = new SharedTally({ clock });
  const etcd = { isAway: false };
  const fault = () => (etcd.isAway ? { failBefore: true } : null);
  const store = new MemoryTallyStore(shared, { clock }, { fault });
  await store.initCluster(charter);
  const { epochVersion } = await store.readConfig();
  return { clock, shared, etcd, store, epochVersion };
}

export const refused = (status: number, code: string) => ({ status, json: { error: { code } } });
