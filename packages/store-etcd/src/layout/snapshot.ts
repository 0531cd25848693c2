import {
  addViolation,
  assert,
  type EvidenceGrade,
  type NodeId,
  type PeerId,
  type TxId,
  type ViolationType,
} from "@quorate/core";
import type { CommitOutcome } from "@quorate/ports";
import type { IRangeResponse, IRequestOp } from "etcd3";
import { get, getRange, textOf } from "../client/ops.ts";
import { type Etcd, readKeys } from "./changes.ts";
import type { Keys } from "./keys.ts";
import { readBanGrade } from "./values.ts";

/** The gets that make up one transaction's snapshot, and whether these peers are banned. */
export function snapshotOps(keys: Keys, txId: TxId, peers: readonly PeerId[]): IRequestOp[] {
  return [
    get(keys.status(txId)),
    get(keys.record(txId)),
    getRange(keys.votesOf(txId)),
    getRange(keys.violationsOf(txId)),
    get(keys.decision(txId)),
    get(keys.claim(txId)),
    ...peers.map((peer) => get(keys.banned(peer))),
  ];
}

/** The snapshot out of the answers to `snapshotOps`, and which of the peers have a ban key, readable or not. */
export function parseSnapshot(
  etcd: Etcd,
  txId: TxId,
  peers: readonly PeerId[],
  { ranges, revision }: { readonly ranges: readonly IRangeResponse[]; readonly revision: string },
): Extract<CommitOutcome, { readonly kind: "conflict" }> {
  const [status, record, votes, accused, decision, claim, ...banned] = ranges.map(({ kvs }) => kvs);
  assert(claim !== undefined && banned.length === peers.length, "etcd answers every get");
  const violations = new Map<NodeId, Set<ViolationType>>();
  // A violation by a peer that is no trustee concerns no vote of this transaction.
  for (const { violation } of readKeys(etcd, "violation", accused))
    if (violation.nodeId !== null) addViolation(violations, violation.nodeId, violation.type);
  const snapshot = {
    txId,
    status: readKeys(etcd, "status", status)[0]?.status ?? null,
    record: readKeys(etcd, "record", record)[0]?.record ?? null,
    votes: new Map(readKeys(etcd, "vote", votes).map(({ vote }) => [vote.vote.nodeId, vote])),
    violations,
    claim: readKeys(etcd, "claim", claim)[0]?.value ?? null,
    decision: readKeys(etcd, "decision", decision)[0]?.decision ?? null,
  };
  const bans = new Map<PeerId, EvidenceGrade>();
  for (const [at, peer] of peers.entries()) {
    const kv = banned[at]?.[0];
    if (kv !== undefined) bans.set(peer, readBanGrade(textOf(kv.value)) ?? "OPINION");
  }
  const version = BigInt(status?.[0]?.mod_revision ?? 0);
  return { kind: "conflict", fresh: { snapshot, version, revision: BigInt(revision) }, bans };
}
