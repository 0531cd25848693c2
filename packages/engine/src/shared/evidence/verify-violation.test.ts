import { doubleVotingEvidence, emptySnapshot } from "@quorate/core";
import type { StandaloneViolation } from "@quorate/core/ports";
import { minorityOffence, nodeAt, onlySet, SimClock, testCluster, vote } from "@quorate/testkit";
import { expect, test } from "vitest";
import { doubleOffence, misSigned, nextOf, silence, tx } from "../../testing/fixtures.ts";
import { countsIn, verifyViolation } from "./verify-violation.ts";
import { recordOf, votesSay } from "./votes-say.ts";

const cluster = testCluster({ trustees: 5, threshold: 3 });
const sets = onlySet(cluster.set);

type Violation = StandaloneViolation["violation"];

const double = doubleOffence(cluster, 1).violation;
const minority = minorityOffence(cluster, 1).violation;
const silent = silence(1);
const holds = (claim: Violation, known = sets): boolean =>
  verifyViolation(claim, known, cluster.verify);

test("genuine evidence backs its violation, and an observation of a trustee is taken as it is", () => {
  expect([double, minority, silent].map((claim) => holds(claim))).toEqual([true, true, true]);
});

test("a genuine violation copied to another transaction, peer, type or grade is backed by nothing", () => {
  const other = nodeAt(cluster, 2);
  const forged: readonly Violation[] = [
    { ...minority, txId: tx("tx-2") },
    { ...minority, peerId: other.peerId, nodeId: other.nodeId },
    { ...minority, type: "SILENT_FAILURE" },
    { ...silent, type: "DOUBLE_VOTING", grade: "PROOF" },
    { ...silent, grade: "PROOF" },
    { ...double, grade: "OPINION" },
    { ...silent, peerId: other.peerId },
    { ...silent, nodeId: other.nodeId },
    { ...silent, evidence: { ...silent.evidence, nodeId: other.nodeId } },
  ];
  expect(forged.map((claim) => holds(claim))).toEqual(forged.map(() => false));
});

test("without good signatures, or of an epoch nobody knows, it is backed by nothing", () => {
  const second = misSigned(vote(cluster, 1, "tx", 8));
  const forged = { ...double, evidence: doubleVotingEvidence(vote(cluster, 1, "tx", 7), second) };
  expect(holds(forged)).toBe(false);
  expect([double, silent].map((claim) => holds(claim, new Map()))).toEqual([false, false]);
});

test("the offence of a key that was removed does not count in later transactions, whatever their record says", async () => {
  const { set } = nextOf(cluster, { trustees: cluster.set.trustees.toSpliced(1, 1) });
  const signed = [cluster.set, set].map((charter) => ({ charter, signatures: [] }));
  const config = { set, sets: new Map([...sets, ...onlySet(set)]), signed, epochVersion: 1n };
  const counts = signed.map(({ charter }) =>
    countsIn(charter.epoch, double, config, cluster.verify),
  );
  expect(counts).toEqual([true, false]);
  const empty = emptySnapshot(double.txId);
  const violations = new Map([[nodeAt(cluster, 1).nodeId, new Set([double.type])]]);
  const snapshot = { ...empty, violations, record: recordOf(empty, cluster.set, null, 0) };
  const store = { readViolations: async () => [double] };
  const parts = { store, config: () => config, verify: cluster.verify, clock: new SimClock() };
  const said = (closedAt: bigint | null) =>
    votesSay(snapshot, { ...parts, charters: { closedAt: () => closedAt } }, {});
  expect(await said(1n)).toMatchObject({ mayEnd: false });
  expect(await said(null)).toMatchObject({ mayEnd: true, charter: cluster.set });
});
