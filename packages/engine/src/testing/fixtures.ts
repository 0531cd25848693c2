import {
  type CharterTerms,
  doubleVotingEvidence,
  encodeFrame,
  makeCharter,
  parseEpoch,
  parseEvmAddress,
  recordKeyOf,
  unwrap,
  type VerifiedVote,
} from "@quorate/core";
import type { Chain, Change, StandaloneViolation } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import {
  createMemorySubmissionStore,
  type MemoryLogger,
  memoryCharterFile,
  memoryLogger,
  memoryMetrics,
  nodeAt,
  SimClock,
  signedEnvelope,
  signedFrame,
  type TestCluster,
  tamper,
  testCluster,
  txIdOf,
  valueOf,
  vote,
} from "@quorate/testkit";
import { onTestFinished } from "vitest";
import {
  type TrustDependencies,
  TrustedCharters,
  type TrustOptions,
} from "../shared/contract/trusted-charters.ts";
import { provenOffence } from "../shared/evidence/verify-violation.ts";
import { nodeMetrics } from "../shared/monitoring/metrics.ts";

export const CLUSTER: TestCluster = testCluster({ trustees: 5, threshold: 4 });
export const ADDRESS = unwrap(parseEvmAddress(`0x${"aa".repeat(20)}`));
export const SEVEN = valueOf(7);
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
export const FINALIZED = { kind: "finalized" } as const;

export const tx = txIdOf;

export const names = (count: number, name = "tx"): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${name}-${i}`);

/** Aborts at the end of the test, or earlier by order. */
export function testScope(): AbortController {
  const scope = new AbortController();
  onTestFinished(() => scope.abort(new Error("the test is over")));
  return scope;
}

/** Lets a promise be looked at without waiting for it. */
export function peek<T>(promise: Promise<T>): { readonly value: () => T | null } {
  let value: T | null = null;
  void promise.then((settled) => {
    value = settled;
  });
  return { value: () => value };
}

/** The messages of a log, or those of one level. */
export const logged = ({ records }: MemoryLogger, level?: string): readonly string[] =>
  records.filter((one) => level === undefined || one.level === level).map((one) => one.message);

/** A node's logger and metrics, where the test reads neither. */
export const unobserved = (clock?: SimClock) => ({
  ...quietly(clock),
  metrics: nodeMetrics(memoryMetrics()),
});

/** A fault of one operation of etcd or the chain, so many times. */
export const faultAt =
  <Fault>(at: string, fault: Fault, times = Infinity) =>
  (operation: string): Fault | null =>
    operation === at && times-- > 0 ? fault : null;

export type DatabaseFault = (operation: string, when: "before" | "after") => void;

/** One operation of PostgreSQL fails so many times, before or after it has taken effect. */
export const failing =
  (at: string, when: "before" | "after" = "before", times = Infinity): DatabaseFault =>
  (operation, now) => {
    if (operation === at && now === when && times-- > 0) throw new Error("away");
  };

/** A database in memory that asks its owner for faults. */
export function submissionsOf(owner: { readonly clock: SimClock; storeFault: DatabaseFault }) {
  return createMemorySubmissionStore({
    nowMs: () => owner.clock.nowMs(),
    faults: {
      before: (operation) => owner.storeFault(operation, "before"),
      after: (operation) => owner.storeFault(operation, "after"),
    },
  });
}

/** A claimed result, as it is queued. */
export function queuedRow(id: string, value = 7) {
  const { clusterId, epoch } = CLUSTER.set;
  const key = recordKeyOf(clusterId, tx(id));
  return { txId: tx(id), key, value: valueOf(value), epoch, decisionRevision: 1n };
}

/** @param ballot one character a trustee: its value, or "." for no vote. In "77.8" three vote. */
export const votesOf = (txId: string, ballot: string, under = CLUSTER): readonly VerifiedVote[] =>
  ballot.split("").flatMap((sign, i) => (sign === "." ? [] : vote(under, i, txId, Number(sign))));

/** The same vote with another signature, by default with one of zeros. */
export function misSigned(real: VerifiedVote, signature: Uint8Array = new Uint8Array(64)) {
  return { ...real, proof: { ...real.proof, signature } };
}

/** What is recorded when a trustee has voted 7 and 8. */
export function doubleOffence(under: TestCluster, index: number, txId = "tx"): StandaloneViolation {
  const evidence = doubleVotingEvidence(vote(under, index, txId, 7), vote(under, index, txId, 8));
  return provenOffence({ ...nodeAt(under, index), txId: tx(txId) }, evidence, 0);
}

/** What is recorded when a trustee has published the first one's vote with a changed byte. */
export function signatureOffence(index: number): StandaloneViolation {
  const frame = encodeFrame(signedFrame(CLUSTER, 0, [{ txId: "tx", value: 7 }]));
  const envelope = signedEnvelope(CLUSTER, index, tamper(frame, 5));
  const evidence = { type: "INVALID_SIGNATURE", envelope } as const;
  return provenOffence({ ...nodeAt(CLUSTER, index), txId: tx("tx") }, evidence, 0);
}

/** What is recorded when a trustee has not voted. */
export function silence(index: number, txId = "tx") {
  const { nodeId, peerId } = nodeAt(CLUSTER, index);
  const type = "SILENT_FAILURE" as const;
  const evidence = { type, nodeId, openedAtMs: 0, deadlineAtMs: 1, voted: [] };
  const facts = { txId: tx(txId), peerId, nodeId, detectedAtMs: 1 };
  return { ...facts, type, grade: "OPINION" as const, evidence };
}

/** The same nodes under the charter that follows, with what differs. */
export function nextOf(cluster: TestCluster, terms: Partial<CharterTerms> = {}): TestCluster {
  const { set } = cluster;
  const epoch = unwrap(parseEpoch(set.epoch + 1));
  const next = makeCharter({ ...set, ...terms, epoch, previous: set.fingerprint });
  return { ...cluster, set: unwrap(next) };
}

/** What a process knows of its cluster's contract, with a disk that is empty by default. */
export function chartersOf(
  { set, recover }: TestCluster,
  parts: Pick<TrustDependencies, "store" | "clock"> & Partial<TrustDependencies> & { chain: Chain },
  options: Partial<TrustOptions> = {},
): TrustedCharters {
  const addressOf = () => parts.chain.contractAddress;
  return new TrustedCharters(
    { clusterId: set.clusterId, first: set.fingerprint, finality: FINALIZED, ...options },
    {
      addressOf,
      repairs: parts.store,
      file: memoryCharterFile(),
      recover,
      logger: memoryLogger(),
      ...parts,
    },
  );
}

/** A trustee's vote for 7, as etcd's change stream brings it. */
export function voted(index: number, id: string, under = CLUSTER): Change {
  const { peerId, ...signed } = vote(under, index, id, 7);
  return { kind: "vote", txId: tx(id), vote: signed, peerId };
}

/** A logger, and a list of problems that writes to it. */
export function quietly(clock = new SimClock()) {
  const logger = memoryLogger();
  return { logger, problems: new Problems({ clock, logger }) };
}
