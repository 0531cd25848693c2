import { once } from "node:events";
import { createServer } from "node:http";
import { type PeerId, unwrap, utf8, verifyEvidenceFile } from "@quorate/core";
import type { BanEntry } from "@quorate/core/ports";
import { castVotes, minorityOffence, nodeAt, testCluster, txIdOf, vote } from "@quorate/testkit";
import { expect, it, onTestFinished } from "vitest";
import { refused, testServer, testTally } from "../testing/test-server.ts";
import { addEvidenceRoutes } from "./evidence-routes.ts";

const cluster = testCluster({ trustees: 5, threshold: 3, rules: { deadlineMs: 1_000 } });
const { set, verify } = cluster;
const { peerId, nodeId } = nodeAt(cluster, 4);
const idOf = (txId: string, type = "DOUBLE_VOTING"): string => `${txId}/${peerId}/${type}`;
const urlOf = (txId: string, type?: string): string => `/v1/evidence/${idOf(txId, type)}`;

/** Node 1's routes. Node 5 has signed two values for the first id, node 4 for the second, and so on. */
async function afterDoubleVotes(...txIds: readonly string[]) {
  const tally = await testTally(set);
  const { store, clock, epochVersion } = tally;
  for (const [i, txId] of txIds.entries())
    for (const value of [1, 2]) {
      const votes = [vote(cluster, 4 - i, txId, value)];
      await castVotes(store, set, epochVersion, { txId: txIdOf(txId), votes });
    }
  const banRecords = new Map<PeerId, BanEntry>((await store.readBans()).bans);
  const submitter = { url: null, token: null };
  const node = {
    config: { set, signed: [{ charter: set, signatures: [] }], dataVersion: 3 },
    view: { banRecords },
  };
  const { app, ask } = testServer();
  addEvidenceRoutes(app, { ...nodeAt(cluster, 0), node, store, verify, clock, submitter });
  const json = async (url: string) => (await ask(url)).json;
  const verdictOf = async (url: string) =>
    unwrap(verifyEvidenceFile(utf8((await ask(`${url}/file`)).text), verify));
  return { ...tally, banRecords, submitter, ask, json, verdictOf };
}

it("lists violations page by page, each once, and by transaction or trustee", async () => {
  const { json } = await afterDoubleVotes("tx-a", "tx-b", "tx-c");
  const first = await json("/v1/evidence?limit=2");
  expect(first.evidence).toMatchObject([{ txId: "tx-a" }, { txId: "tx-b" }]);
  const last = { evidence: [{ txId: "tx-c" }], next: null };
  const after = encodeURIComponent(first.next);
  expect(await json(`/v1/evidence?limit=2&after=${after}`)).toMatchObject(last);
  const one = {
    id: idOf("tx-a"),
    txId: "tx-a",
    peerId,
    nodeId,
    type: "DOUBLE_VOTING",
    grade: "PROOF",
  };
  for (const query of ["tx=tx-a", "node=node-005", `node=${peerId}`, "limit=1"])
    expect(await json(`/v1/evidence?${query}`), query).toMatchObject({ evidence: [one] });
  // Looked for beyond the first of each page.
  expect(await json("/v1/evidence?node=node-003&limit=1")).toMatchObject(last);
  expect(await json("/v1/evidence?tx=tx-a&node=node-001")).toEqual({ evidence: [], next: null });
});

it("refuses a bad query or id, what is not recorded, and all while etcd is away", async () => {
  const { ask, etcd } = await afterDoubleVotes("tx-a");
  for (const query of [
    "limit=0",
    "limit=1001",
    "limit=1e3",
    "tx=a/b",
    "after=nowhere",
    "node=a&node=b",
    "node=No%20Name",
  ])
    expect(await ask(`/v1/evidence?${query}`), query).toMatchObject(refused(400, "QUERY_INVALID"));
  for (const url of [urlOf("tx-b"), `${urlOf("tx-b")}/file`])
    expect(await ask(url)).toMatchObject(refused(404, "EVIDENCE_UNKNOWN"));
  for (const url of [urlOf("tx-a", "GOSSIP"), "/v1/evidence/tx-a/nobody/DOUBLE_VOTING"])
    expect((await ask(url)).status).toBe(400);
  etcd.isAway = true;
  for (const url of ["/v1/evidence", `${urlOf("tx-a")}/file`])
    expect(await ask(url)).toMatchObject(refused(503, "STORE_UNAVAILABLE"));
});

it.each(["intact", "overwritten"])(
  "tells what is proven, and exports it signed, with etcd's charters %s",
  async (how) => {
    const { json, verdictOf, shared } = await afterDoubleVotes("tx:a");
    if (how === "overwritten") shared.loseCharters(null);
    const finding = "node-005 signed two votes for tx:a in epoch 1: 1 and 2.";
    const evidence = { type: "DOUBLE_VOTING" };
    expect(await json(urlOf("tx:a"))).toMatchObject({ finding, problem: null, evidence });
    const exportedBy = { nodeId: "node-001" };
    expect(await verdictOf(urlOf("tx:a"))).toMatchObject({ finding, exportedBy });
  },
);

it("exports an absence with the tally it was read from", async () => {
  const { store, epochVersion, verdictOf } = await afterDoubleVotes();
  const input = { txId: txIdOf("tx-s"), nowMs: 1_700_000_000_000 };
  const votes = [0, 1, 2, 3].map((node) => vote(cluster, node, "tx-s", 7));
  await castVotes(store, set, epochVersion, { ...input, votes });
  await castVotes(store, set, epochVersion, { ...input, votes: [], deadlinePassed: true });
  const verdict = await verdictOf(urlOf("tx-s", "SILENT_FAILURE"));
  expect(verdict).toMatchObject({ grade: "OPINION", accused: { nodeId } });
  expect(verdict.finding).toContain("4 of 5 trustees had");
});

it("never exports what is not supported, and says why", async () => {
  const { store, ask, json } = await afterDoubleVotes("tx-a");
  const [real] = await store.readViolations(txIdOf("tx-a"));
  if (real?.evidence.type !== "DOUBLE_VOTING") throw new Error("no evidence");
  const evidence = { ...real.evidence, second: real.evidence.first };
  await store.recordViolation({
    violation: { ...real, txId: txIdOf("tx-f"), evidence },
    ban: { peerId, nodeId, reason: "DOUBLE_VOTING", grade: "PROOF", bannedAtMs: 1, evidence },
  });
  const problem = "the two votes are for the same value";
  expect(await json(urlOf("tx-f"))).toMatchObject({ finding: null, problem });
  const file = await ask(`${urlOf("tx-f")}/file`);
  expect(file).toMatchObject(refused(409, "EVIDENCE_UNPROVEN"));
  expect(file.json.error.message).toContain(problem);
});

it("a ban names who, since when, why, how sure, and the evidence", async () => {
  const { json, banRecords } = await afterDoubleVotes("tx-a");
  expect((await json("/v1/bans")).bans).toMatchObject([
    { grade: "PROOF", evidenceId: idOf("tx-a") },
  ]);
  banRecords.set(peerId, minorityOffence(cluster, 4).ban);
  const reason = "MINORITY_VOTE";
  const [bannedAt, evidenceId] = ["1970-01-01T00:00:01.000Z", idOf("earlier", reason)];
  const ban = { peerId, nodeId, reason, grade: "OPINION", bannedAt, evidenceId };
  expect(await json("/v1/bans")).toEqual({ bans: [ban] });
});

it("pages on into the retired silences, and lists the tally while the submitter is down", async () => {
  const { store, epochVersion, submitter, ask, json } = await afterDoubleVotes();
  const input = { txId: txIdOf("kept"), nowMs: 1_700_000_000_000 };
  const votes = [0, 1, 2, 3].map((node) => vote(cluster, node, "kept", 7));
  await castVotes(store, set, epochVersion, { ...input, votes });
  await castVotes(store, set, epochVersion, { ...input, votes: [], deadlinePassed: true });
  const [kept] = (await json("/v1/evidence")).evidence;
  const history = ["old-1", "kept", "old-2"].map((txId) => ({
    ...kept,
    txId,
    id: idOf(txId, "SILENT_FAILURE"),
  }));
  const { evidence } = await json(urlOf("kept", "SILENT_FAILURE"));
  // PostgreSQL keeps no order of keys.
  const stored = {
    ...history[0],
    evidence: Object.fromEntries(Object.entries(evidence).reverse()),
  };
  const server = createServer((request, response) => {
    if (request.url === `/v1/evidence/${stored.id}`) return response.end(JSON.stringify(stored));
    const query = new URL(request.url, submitter.url).searchParams;
    const from = Number(query.get("after"));
    const to = from + Number(query.get("limit"));
    const next = to < history.length ? String(to) : null;
    response.end(JSON.stringify({ evidence: history.slice(from, to), next }));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  submitter.url = `http://127.0.0.1:${server.address().port}`;
  for (const limit of [1, 2, 100]) {
    const pages = [await json(`/v1/evidence?limit=${limit}`)];
    for (let after; (after = pages.at(-1).next) !== null;)
      pages.push(await json(`/v1/evidence?limit=${limit}&after=${encodeURIComponent(after)}`));
    const listed = pages.flatMap(({ evidence }) => evidence.map(({ txId }) => txId));
    expect(listed, `by ${limit}`).toEqual(["kept", "old-1", "old-2"]);
  }
  expect(await json(urlOf("old-1", "SILENT_FAILURE"))).toMatchObject(stored);

  await once(server.close(), "close");
  const lacking = expect.stringContaining("does not answer");
  expect(await json("/v1/evidence")).toEqual({ evidence: [kept], next: null, lacking });
  expect(await ask(urlOf("old-1", "SILENT_FAILURE"))).toMatchObject({
    json: { error: { code: "SUBMITTER_UNAVAILABLE" } },
  });
});
