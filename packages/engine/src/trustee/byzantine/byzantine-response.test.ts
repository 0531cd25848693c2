import { LIMITS, type PeerId } from "@quorate/core";
import type { BanEntry, ChangeSet, StandaloneViolation } from "@quorate/core/ports";
import {
  memoryAccusationJournal,
  memoryMetrics,
  minorityOffence,
  nodeAt,
  onlySet,
  type TestCluster,
} from "@quorate/testkit";
import { expect, test } from "vitest";
import { withVerifiedViolations } from "../../shared/evidence/verified-violations.ts";
import { violationBehind } from "../../shared/evidence/verify-violation.ts";
import { nodeMetrics } from "../../shared/monitoring/metrics.ts";
import { TallyView } from "../../shared/tally/tally-view.ts";
import {
  CLUSTER,
  doubleOffence,
  nextOf,
  quietly,
  signatureOffence,
  silence,
  tx,
} from "../../testing/fixtures.ts";
import { Tally } from "../../testing/tally.ts";
import { CommittedFeed } from "../tally/committed-feed.ts";
import { ByzantineResponse } from "./byzantine-response.ts";

const { verify } = CLUSTER;
const peerAt = (index: number) => nodeAt(CLUSTER, index).peerId;
const double = doubleOffence(CLUSTER, 1).ban;
const minority = minorityOffence(CLUSTER, 4).ban;
const badSignature = signatureOffence(2).ban;

/** The same ban and evidence, against another trustee. */
function against(index: number, ban: BanEntry): BanEntry {
  return { ...ban, peerId: peerAt(index), nodeId: nodeAt(CLUSTER, index).nodeId };
}

test("a ban's evidence supports what the rules convict for, and no other peer, kind or grade", () => {
  const isBacked = (ban: BanEntry) => violationBehind(ban, onlySet(CLUSTER.set), verify) !== null;
  const forged: readonly BanEntry[] = [
    against(2, double),
    against(0, badSignature),
    { ...double, reason: "MINORITY_VOTE" },
    { ...double, reason: "INVALID_SIGNATURE" },
    { ...minority, grade: "PROOF" },
    { ...double, nodeId: badSignature.nodeId },
    { ...against(1, minority), evidence: silence(1).evidence },
  ];
  expect([double, minority, badSignature].map(isBacked)).toEqual([true, true, true]);
  expect(forged.filter(isBacked)).toEqual([]);
});

const entryOf = (ban: BanEntry): StandaloneViolation => {
  const { reason: type, bannedAtMs: detectedAtMs, ...rest } = ban;
  return { violation: { ...rest, type, detectedAtMs, txId: tx("tx") }, ban };
};

/** A running node with this disk, on an empty etcd. */
async function started(bans = memoryAccusationJournal()) {
  const tally = new Tally();
  const { clock, shared } = tally;
  let config = await tally.config();
  const store = withVerifiedViolations(tally.store, () => config, verify);
  const [view, metrics, disconnected] = [new TallyView(), memoryMetrics(), new Set<PeerId>()];
  const gossip = {
    localPeerId: peerAt(0),
    ban: (peer: PeerId) => void disconnected.add(peer),
    unban: (peer: PeerId) => void disconnected.delete(peer),
  };
  const parts = { store, repairs: store, bans, gossip, view, clock, verify, ...quietly() };
  const more = { committed: new CommittedFeed(), metrics: nodeMetrics(metrics) };
  const response = new ByzantineResponse({ ...parts, ...more, config: () => config });
  await response.load(new Map());
  void response.run(tally);
  tally.watch((set) => void view.apply(response.sift(set)));
  const write = async (ban: BanEntry): Promise<void> => {
    await tally.store.restoreBan(entryOf(ban), shared.bans.get(ban.peerId)?.version ?? 0n);
    await tally.pass(2_000);
  };
  const adopt = async (next: TestCluster): Promise<void> => {
    await tally.advance(next);
    config = await tally.config();
    response.onCharter();
    await tally.pass(2_000);
  };
  return { ...parts, tally, shared, metrics, disconnected, response, write, adopt };
}

test("a forged ban and its violation count for nothing, by watch or by read", async () => {
  const node = await started();
  await node.write(against(2, double));
  const txId = tx("tx");
  expect([...node.disconnected, ...node.view.bans, ...node.view.violations(txId)]).toEqual([]);
  expect((await node.store.read(txId)).snapshot.violations.size).toBe(0);
  expect((await node.store.listViolations({ after: null, limit: 9 })).violations).toEqual([]);
  expect(node.metrics.value("bans_tampered_total")).toBe(1);
  expect(node.metrics.value("bans_struck_total")).toBe(1);
});

test("a ban that is overwritten or deleted is written back, also after a restart", async () => {
  const node = await started();
  const ban = double;
  const { peerId } = ban;
  await node.write(ban);
  await node.write(against(1, badSignature));
  expect(node.shared.bans.get(peerId)?.ban).toEqual(ban);
  node.shared.bans.clear();
  node.shared.inject([{ kind: "ban", peerId, ban: null }]);
  const again = await started(node.bans);
  for (const { clock, shared, disconnected, store } of [node, again]) {
    await clock.advance(2_000);
    expect([[...disconnected], shared.bans.get(peerId)?.ban]).toEqual([[peerId], ban]);
    shared.strayViolations.clear();
    await clock.advance(61_000);
    expect(await store.readViolations(tx("tx"))).toEqual([entryOf(ban).violation]);
  }
  expect(await node.bans.load()).toHaveLength(1);
});

test("a ban for a minority vote ends with its charter, and its evidence can't be used again", async () => {
  const node = await started();
  await node.write(minority);
  expect(node.disconnected.size).toBe(1);
  await node.adopt(nextOf(CLUSTER));
  await node.write(minority);
  expect([node.disconnected.size, node.view.bans.size]).toEqual([0, 0]);
});

test("a proof counts once its charter is known, and however old that is", async () => {
  const node = await started();
  let next = nextOf(CLUSTER);
  await node.write(doubleOffence(next, 2).ban);
  expect(node.disconnected.size).toBe(0);
  for (let i = 0; i <= LIMITS.epochsKept; i++, next = nextOf(next)) await node.adopt(next);
  await node.write(double);
  expect([...node.disconnected]).toEqual([2, 1].map(peerAt));
});

test("a ban is in force when the call returns, and a node does not disconnect itself", async () => {
  const node = await started();
  for (const ban of [double, signatureOffence(0).ban])
    node.response.enforce(ban, node.clock.monotonicMs());
  expect([...node.disconnected]).toEqual([peerAt(1)]);
  expect([...node.view.bans.values()]).toEqual(["PROOF", "PROOF"]);
  expect(node.metrics.observations("ban_enforcement_seconds")).toEqual([0, 0]);
});

test("a violation bans also where its transaction's charter does not know the offender", async () => {
  const node = await started();
  await node.adopt(nextOf(CLUSTER, { trustees: CLUSTER.set.trustees.toSpliced(1, 1) }));
  const { violation } = entryOf(double);
  const set: ChangeSet = { revision: 9n, changes: [{ kind: "violation", violation }] };
  const { changes } = node.response.sift(set);
  expect([changes, [...node.disconnected]]).toEqual([[], [violation.peerId]]);
});

test("a violation without its ban bans once its charter is known", async () => {
  const node = await started();
  const next = nextOf(CLUSTER);
  const { violation } = doubleOffence(next, 2);
  await node.tally.write("tx", {
    violations: [{ ...violation, nodeId: nodeAt(CLUSTER, 2).nodeId }],
  });
  await node.clock.advance(2_000);
  expect(node.disconnected.size).toBe(0);
  await node.adopt(next);
  expect([[...node.disconnected], node.shared.bans.size]).toEqual([[violation.peerId], 1]);
});
