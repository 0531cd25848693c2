import {
  doubleVotingEvidence,
  type Evidence,
  encodeFrame,
  LIMITS,
  onlySet,
  type PeerId,
  statusWrites,
} from "@quorate/core";
import type { BanEntry, StandaloneViolation } from "@quorate/ports";
import {
  MemoryTallyStore,
  memoryAccusationJournal,
  memoryLogger,
  memoryMetrics,
  minorityOffence,
  nodeAt,
  SharedTally,
  SimClock,
  signedEnvelope,
  signedFrame,
  type TestCluster,
  tamper,
  testCluster,
  txIdOf,
  vote,
} from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { violationBehind } from "./verify-violation.ts";
import { ByzantineResponse } from "./byzantine-response.ts";
import { nodeMetrics } from "../telemetry/metrics.ts";
import { CommittedFeed } from "../tally/committed-feed.ts";
import { TallyView } from "../tally/tally-view.ts";
import { nextOf } from "../testing/node-world.ts";
import { withVerifiedViolations } from "./verified-violations.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });
const sets = onlySet(cluster.set);

const banOf = (index: number, evidence: Evidence, change: Partial<BanEntry> = {}): BanEntry => {
  const { peerId, nodeId } = nodeAt(cluster, index);
  const proof = evidence.type === "DOUBLE_VOTING" || evidence.type === "INVALID_SIGNATURE";
  const grade = proof ? "PROOF" : "OPINION";
  const reason = proof ? evidence.type : "MINORITY_VOTE";
  return { peerId, nodeId, reason, grade, bannedAtMs: 5, evidence, ...change };
};

const double = doubleVotingEvidence(vote(cluster, 1, "tx", 7), vote(cluster, 1, "tx", 8));

const minority = (): Evidence => minorityOffence(cluster, 4).ban.evidence;

const badSignature = (by: number): Evidence => {
  const frame = encodeFrame(signedFrame(cluster, 0, [{ txId: "tx", value: 7 }]));
  return { type: "INVALID_SIGNATURE", envelope: signedEnvelope(cluster, by, tamper(frame, 5)) };
};

const judge = (ban: BanEntry): string =>
  violationBehind(ban, sets, cluster.verify) === null ? "unproven" : "verified";

describe("a ban's own evidence", () => {
  test("supports what the rules and the gossip door convict for", () => {
    expect(judge(banOf(1, double))).toBe("verified");
    expect(judge(banOf(4, minority()))).toBe("verified");
    expect(judge(banOf(2, badSignature(2)))).toBe("verified");
  });

  test("against another peer, of another kind or of another grade is none", () => {
    expect(judge(banOf(2, double))).toBe("unproven");
    expect(judge(banOf(0, badSignature(2)))).toBe("unproven");
    expect(judge(banOf(1, double, { reason: "MINORITY_VOTE" }))).toBe("unproven");
    expect(judge(banOf(1, double, { reason: "INVALID_SIGNATURE" }))).toBe("unproven");
    expect(judge(banOf(4, minority(), { grade: "PROOF" }))).toBe("unproven");
    expect(judge(banOf(1, double, { nodeId: nodeAt(cluster, 2).nodeId }))).toBe("unproven");
    const times = { openedAtMs: 0, deadlineAtMs: 1 };
    const silence = { type: "SILENT_FAILURE", nodeId: "node-002", voted: [], ...times } as const;
    expect(judge(banOf(1, silence))).toBe("unproven");
  });
});

const entryOf = (ban: BanEntry): StandaloneViolation => {
  const { reason: type, bannedAtMs: detectedAtMs, ...rest } = ban;
  return { violation: { ...rest, type, detectedAtMs, txId: txIdOf("tx") }, ban };
};

/** A running node with this disk, on an empty etcd. */
async function started(bans = memoryAccusationJournal()) {
  const clock = new SimClock();
  const shared = new SharedTally({ clock });
  const raw = new MemoryTallyStore(shared, { clock });
  await raw.initCluster(cluster.set);
  let config = await raw.readConfig();
  const { verify } = cluster;
  const store = withVerifiedViolations(raw, () => config, verify);
  const view = new TallyView();
  const metrics = memoryMetrics();
  const shutOut = new Set<PeerId>();
  const gossip = {
    localPeerId: nodeAt(cluster, 0).peerId,
    ban: (peer: PeerId) => void shutOut.add(peer),
    unban: (peer: PeerId) => void shutOut.delete(peer),
  };
  const response = new ByzantineResponse({
    store,
    bans,
    gossip,
    view,
    committed: new CommittedFeed(),
    clock,
    logger: memoryLogger(),
    metrics: nodeMetrics(metrics),
    config: () => config,
    verify,
  });
  await response.load(new Map());
  const running = new AbortController();
  void response.run(running);
  void raw.watch(0n, (set) => void view.apply(response.sift(set)), running);
  const write = async (ban: BanEntry): Promise<void> => {
    await raw.restoreBan(entryOf(ban), shared.bans.get(ban.peerId)?.version ?? 0n);
    await clock.advance(2_000);
  };
  const adopt = async ({ set }: TestCluster): Promise<void> => {
    await raw.advanceCharter({ charter: set, signatures: [] }, config.epochVersion);
    config = await raw.readConfig();
    response.onCharter();
    await clock.advance(2_000);
  };
  return { raw, clock, shared, store, bans, view, metrics, shutOut, response, write, adopt };
}

test("a forged ban and its violation count for nothing, by watch or by read", async () => {
  const node = await started();
  await node.write(banOf(2, double));
  const txId = txIdOf("tx");
  expect([node.shutOut.size, node.view.bans.size, node.view.violations(txId).size]).toEqual([
    0, 0, 0,
  ]);
  expect((await node.store.read(txId)).snapshot.violations.size).toBe(0);
  expect((await node.store.listViolations({ after: null, limit: 9 })).violations).toEqual([]);
  expect(node.metrics.value("bans_tampered_total")).toBe(1);
});

test("a ban that is overwritten or deleted is written back, also after a restart", async () => {
  const node = await started();
  const ban = banOf(1, double);
  const { peerId } = ban;
  await node.write(ban);
  await node.write(banOf(1, badSignature(2)));
  expect(node.shared.bans.get(peerId)?.ban).toEqual(ban);
  node.shared.bans.clear();
  node.shared.inject([{ kind: "ban", peerId, ban: null }]);
  const again = await started(node.bans);
  for (const { clock, shared, shutOut, store } of [node, again]) {
    await clock.advance(2_000);
    expect([[...shutOut], shared.bans.get(peerId)?.ban]).toEqual([[peerId], ban]);
    shared.strayViolations.clear();
    await clock.advance(61_000);
    expect(await store.readViolations(txIdOf("tx"))).toEqual([entryOf(ban).violation]);
  }
  expect(await node.bans.load()).toHaveLength(1);
});

test("a ban for a minority vote ends with its charter, and its evidence can't be used again", async () => {
  const node = await started();
  await node.write(banOf(4, minority()));
  expect(node.shutOut.size).toBe(1);
  await node.adopt(nextOf(cluster));
  await node.write(banOf(4, minority()));
  expect([node.shutOut.size, node.view.bans.size]).toEqual([0, 0]);
});

test("a proof counts once its charter is known, and however old that is", async () => {
  const node = await started();
  let next = nextOf(cluster);
  await node.write(banOf(2, doubleVotingEvidence(vote(next, 2, "tx", 7), vote(next, 2, "tx", 8))));
  expect(node.shutOut.size).toBe(0);
  for (let i = 0; i <= LIMITS.epochsKept; i++, next = nextOf(next)) await node.adopt(next);
  await node.write(banOf(1, double));
  expect([...node.shutOut]).toEqual([2, 1].map((i) => nodeAt(cluster, i).peerId));
});

test("a ban is in force when the call returns, and a node does not disconnect itself", async () => {
  const node = await started();
  for (const ban of [banOf(1, double), banOf(0, badSignature(0))])
    node.response.enforce(ban, node.clock.monotonicMs());
  expect([...node.shutOut]).toEqual([nodeAt(cluster, 1).peerId]);
  expect([...node.view.bans.values()]).toEqual(["PROOF", "PROOF"]);
  expect(node.metrics.observations("ban_enforcement_seconds")).toEqual([0, 0]);
});

test("a violation bans also where its transaction's charter does not know the offender", async () => {
  const node = await started();
  await node.adopt(nextOf(cluster, { trustees: cluster.set.trustees.toSpliced(1, 1) }));
  const { violation } = entryOf(banOf(1, double));
  const { changes } = node.response.sift({
    revision: 9n,
    changes: [{ kind: "violation", violation }],
  });
  expect([changes, [...node.shutOut]]).toEqual([[], [violation.peerId]]);
});

test("a violation without its ban bans once its charter is known", async () => {
  const node = await started();
  const next = nextOf(cluster);
  const evidence = doubleVotingEvidence(vote(next, 2, "tx", 7), vote(next, 2, "tx", 8));
  const { violation } = entryOf(banOf(2, evidence));
  const opened = statusWrites(violation.txId, "COLLECTING", { record: null, decision: null });
  const writes = { ...opened, violations: [{ ...violation, nodeId: nodeAt(cluster, 2).nodeId }] };
  await node.raw.commit([{ version: 0n, writes }], (await node.raw.readConfig()).epochVersion);
  await node.clock.advance(2_000);
  expect(node.shutOut.size).toBe(0);
  await node.adopt(next);
  expect([[...node.shutOut], node.shared.bans.size]).toEqual([[violation.peerId], 1]);
});
