import { NODE_API } from "@quorate/api";
import { LIMITS } from "@quorate/core";
import { TrustedCharters, TrusteeNode } from "@quorate/engine";
import { createApiToken, createMetrics, createOpsServer } from "@quorate/telemetry";
import * as kit from "@quorate/testkit";
import { expect, onTestFinished, test, vi } from "vitest";
import { testTally } from "../testing/test-server.ts";
import { addRoutes } from "./routes.ts";

const cluster = kit.testCluster({ trustees: 3, threshold: 2 });
const OVERLOADED = { error: { code: "OVERLOADED", receipt: { reason: "overloaded" } } };

/** A node in memory with its routes. Its clock stands still, so all the votes that it has taken wait. */
async function fullNode() {
  const { clock, store } = await testTally(cluster.set);
  const own = kit.nodeAt(cluster, 0);
  const { clusterId, fingerprint: first } = cluster.set;
  const finality = { kind: "finalized" } as const;
  const chain = new kit.MemoryChain({ cluster, finalizedDepth: 1 }, { clock });
  const logger = kit.memoryLogger();
  const shared = {
    clock,
    store,
    chain,
    logger,
    recover: cluster.recover,
    verify: kit.nodeVerify,
  };
  const self = { ...own, clusterId, version: "0" };
  const node = new TrusteeNode(
    {
      ...self,
      chain: { finality, endpoints: 1 },
      pipeline: { windowMs: 4, staggerMs: 150, batchMax: 100, batchesInFlightMax: 4 },
      publisher: { windowMs: 4, intervalMs: 30, frameVotesMax: 256 },
      presenceTtlSeconds: 10,
      apiUrl: null,
    },
    {
      ...shared,
      ...own,
      charters: new TrustedCharters(
        { clusterId, first, finality },
        { ...shared, addressOf: () => chain.contractAddress, file: kit.memoryCharterFile() },
      ),
      gossip: new kit.MemoryGossip(own, new kit.MemoryNetwork({ clock })),
      journal: kit.memoryVoteJournal(),
      outcomes: kit.memoryOutcomeJournal(),
      accusations: kit.memoryAccusationJournal(),
      bans: kit.memoryAccusationJournal(),
      metrics: kit.memoryMetrics(),
      onFatal: () => {},
    },
  );
  await node.start();
  onTestFinished(async () => {
    await Promise.all([node.stop({ signal: AbortSignal.abort() }), clock.advance(20_000)]);
  });
  const { token, entry } = createApiToken("test", "vote");
  const listen = { host: "127.0.0.1", port: 0, version: "0", metrics: createMetrics(), logger };
  const { app } = createOpsServer({ ...listen, checks: () => [], tokens: () => [entry] });
  addRoutes(app, { ...shared, ...self, node });
  await app.ready();
  for (let i = 0; i < LIMITS.intakeVotesMin.calm; i++)
    void node.cast(kit.txIdOf(`taken-${i}`), kit.valueOf(7));
  const post = async (url: string, payload: object) => {
    const headers = { authorization: `Bearer ${token}` };
    const response = await app.inject({ method: "POST", url, headers, payload });
    kit.assertDocumented(NODE_API, "POST", url, response);
    return [response.statusCode, response.headers["retry-after"], response.json()];
  };
  return { clock, node, post };
}

const batchOf = (...txIds: string[]) => ({ votes: txIds.map((txId) => ({ txId, value: "7" })) });

test("an overloaded node refuses a vote, or a whole batch of new ids, with 503 and Retry-After", async () => {
  const { post } = await fullNode();
  expect(await post("/v1/votes", { txId: "a", value: "7" })).toMatchObject([503, "1", OVERLOADED]);
  expect(await post("/v1/votes/batch", batchOf("a", "b"))).toMatchObject([503, "1", OVERLOADED]);
});

test("a vote that an overloaded node has taken is not refused with the rest of its batch", async () => {
  const { clock, node, post } = await fullNode();
  const answer = post("/v1/votes/batch", batchOf("a", "taken-0"));
  await vi.waitUntil(() => node.receipts.recent().length > 0);
  await clock.advance(1_000);
  const results = [{ httpStatus: 503, ...OVERLOADED }, { outcome: "RECORDED" }];
  expect(await answer).toMatchObject([200, "1", { results }]);
  expect(await post("/v1/votes/batch", batchOf("taken-1"))).toMatchObject([200, undefined, {}]);
});
