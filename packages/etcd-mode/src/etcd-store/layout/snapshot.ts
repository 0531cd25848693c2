import {
  addViolation,
  assert,
  type EvidenceGrade,
  LIMITS,
  type NodeId,
  type PeerId,
  type TxId,
  type ViolationType,
} from "@quorate/core";
import type { AbortOptions, CommitOutcome } from "@quorate/core/ports";
import type { IKeyValue, IRangeResponse, IRequestOp } from "etcd3";
import { chunksOf, get, getRange, textOf } from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { type Etcd, readKeys } from "./changes.ts";
import type { Keys } from "./keys.ts";
import { type KnownProofs, readVotes, type StoredVote } from "./read-votes.ts";
import { readBanGrade } from "./values.ts";

type Conflict = Extract<CommitOutcome, { readonly kind: "conflict" }>;
type Wanted = { readonly txId: TxId; readonly unbanned: readonly PeerId[] };

const GETS = 6;
/** The position of the votes' range read in `snapshotOps`. */
const VOTES = 2;

const snapshotOps = (keys: Keys, txId: TxId): IRequestOp[] => [
  get(keys.status(txId)),
  get(keys.record(txId)),
  getRange(keys.votesOf(txId)),
  getRange(keys.violationsOf(txId)),
  get(keys.decision(txId)),
  get(keys.claim(txId)),
];

/**
 * Reads each id's state at a single revision, and which of its `unbanned` peers have a ban key at
 * that revision, even an unreadable one.
 */
export async function readSnapshots(etcd: Etcd, wanted: readonly Wanted[], options?: AbortOptions) {
  const { hosts, keys } = etcd;
  const peersOf = (some: readonly Wanted[]) => [...new Set(some.flatMap((one) => one.unbanned))];
  const size = Math.floor((LIMITS.etcdTxnOpsMax - peersOf(wanted).length) / GETS);
  const read = new Map<TxId, Conflict>();
  const known: KnownProofs = new Map();
  for (const some of chunksOf(wanted, Math.max(1, size))) {
    const peers = peersOf(some);
    const reads = some.flatMap(({ txId }) => snapshotOps(keys, txId));
    reads.push(...peers.map((peer) => get(keys.banned(peer))));
    const { ranges, revision } = await readRanges(hosts, "read", reads, options);
    assert(ranges.length === reads.length, "etcd answers every get");
    const voteKeys = some.flatMap((_, at) => ranges[GETS * at + VOTES]?.kvs ?? []);
    const votes = await readVotes(etcd, voteKeys, revision, options, known);
    for (const [at, { txId, unbanned }] of some.entries()) {
      const own = ranges.slice(GETS * at, GETS * (at + 1));
      const bans = new Map<PeerId, EvidenceGrade>();
      for (const peer of unbanned) {
        const kv = ranges[GETS * some.length + peers.indexOf(peer)]?.kvs[0];
        if (kv !== undefined) bans.set(peer, readBanGrade(textOf(kv.value)) ?? "OPINION");
      }
      const fresh = { ...parseSnapshot(etcd, txId, own, votes), revision: BigInt(revision) };
      read.set(txId, { kind: "conflict", fresh, bans });
    }
  }
  return read;
}

function parseSnapshot(
  etcd: Etcd,
  txId: TxId,
  ranges: readonly IRangeResponse[],
  read: ReadonlyMap<IKeyValue, StoredVote>,
) {
  const [status, record, voteKeys = [], accused, decision, claim] = ranges.map(({ kvs }) => kvs);
  const violations = new Map<NodeId, Set<ViolationType>>();
  // Skip violations by peers that are not trustees, since they affect no vote of this id.
  for (const { violation } of readKeys(etcd, "violation", accused))
    if (violation.nodeId !== null) addViolation(violations, violation.nodeId, violation.type);
  const votes = voteKeys.flatMap((kv) => read.get(kv)?.vote ?? []);
  const snapshot = {
    txId,
    status: readKeys(etcd, "status", status)[0]?.status ?? null,
    record: readKeys(etcd, "record", record)[0]?.record ?? null,
    votes: new Map(votes.map((one) => [one.vote.nodeId, one])),
    violations,
    claim: readKeys(etcd, "claim", claim)[0]?.value ?? null,
    decision: readKeys(etcd, "decision", decision)[0]?.decision ?? null,
  };
  return { snapshot, version: BigInt(status?.[0]?.mod_revision ?? 0) };
}
