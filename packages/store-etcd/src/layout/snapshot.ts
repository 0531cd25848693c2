import {
  addViolation,
  type ClusterId,
  type EvidenceGrade,
  type NodeId,
  type PeerId,
  type SignedVote,
  type TxId,
  type TxRecord,
  type TxStatus,
  type ViolationType,
} from "@quorate/core";
import type { Logger, VersionedSnapshot } from "@quorate/ports";
import type { IKeyValue, IRangeResponse, IRequestOp } from "etcd3";
import { type Keys, parseKey } from "./keys.ts";
import { get, getRange, textOf } from "../client/ops.ts";
import {
  type Read,
  readBanGrade,
  readClaim,
  readDecision,
  readRecord,
  readStatus,
  readViolation,
  readVote,
} from "./values.ts";

/** What reading stored data needs to know and whom to tell about forgeries. */
export interface Reading {
  readonly clusterId: ClusterId;
  readonly keys: Keys;
  readonly logger: Logger;
}

const FIXED_OPS = 6;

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

export function snapshotOpCount(peers: readonly PeerId[]): number {
  return FIXED_OPS + peers.length;
}

/**
 * The snapshot out of the answers to `snapshotOps`. What is not readable, or lies
 * where it does not belong, counts as absent: a forged key must not stop a
 * transaction, still less count in it.
 */
export function parseSnapshot(
  reading: Reading,
  txId: TxId,
  ranges: readonly IRangeResponse[],
  revision: bigint,
): VersionedSnapshot {
  const warn = (key: string, problem: string): void =>
    reading.logger.warn("unreadable key in etcd is ignored", { etcdPath: key, problem });
  const read = <T>(kv: IKeyValue | null, parse: (text: string) => Read<T>): T | null => {
    if (kv === null) return null;
    const result = parse(textOf(kv.value));
    if (result.ok) return result.value;
    warn(textOf(kv.key), result.error);
    return null;
  };
  const kvAt = (index: number): IKeyValue | null => ranges[index]?.kvs[0] ?? null;
  const statusKv = kvAt(0);
  const status: TxStatus | null = read(statusKv, readStatus);
  const record: TxRecord | null = read(kvAt(1), readRecord);
  const votes = new Map<NodeId, SignedVote>();
  for (const kv of ranges[2]?.kvs ?? []) {
    const key = parseKey(reading.keys, textOf(kv.key));
    if (key.kind !== "vote") {
      warn(textOf(kv.key), key.kind === "unreadable" ? key.problem : "not a vote");
      continue;
    }
    const { nodeId } = key;
    const vote = read(kv, (text) => readVote(text, { txId, nodeId }));
    if (vote !== null) votes.set(nodeId, vote.vote);
  }
  const violations = new Map<NodeId, Set<ViolationType>>();
  for (const kv of ranges[3]?.kvs ?? []) readInto(reading, kv, violations, warn);
  return {
    snapshot: {
      txId,
      status,
      record,
      votes,
      violations,
      claim: read(kvAt(5), readClaim),
      decision: read(kvAt(4), readDecision),
    },
    version: statusKv === null ? 0n : BigInt(statusKv.mod_revision),
    revision,
  };
}

function readInto(
  { keys }: Reading,
  kv: IKeyValue,
  violations: Map<NodeId, Set<ViolationType>>,
  warn: (key: string, problem: string) => void,
): void {
  const keyText = textOf(kv.key);
  const key = parseKey(keys, keyText);
  if (key.kind !== "violation")
    return warn(keyText, key.kind === "unreadable" ? key.problem : "not a violation");
  const violation = readViolation(textOf(kv.value), key);
  if (!violation.ok) return warn(keyText, violation.error);
  const { nodeId, type } = violation.value;
  // A violation by a peer that is no trustee concerns no vote of this transaction.
  if (nodeId !== null) addViolation(violations, nodeId, type);
}

/** Which of the peers asked for have a ban key, readable or not. */
export function parseBans(
  peers: readonly PeerId[],
  ranges: readonly IRangeResponse[],
): ReadonlyMap<PeerId, EvidenceGrade> {
  const bans = new Map<PeerId, EvidenceGrade>();
  for (const [at, peer] of peers.entries()) {
    const kv = ranges[FIXED_OPS + at]?.kvs[0];
    if (kv !== undefined) bans.set(peer, readBanGrade(textOf(kv.value)) ?? "OPINION");
  }
  return bans;
}
