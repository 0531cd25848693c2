import {
  assert,
  claimOf,
  guardedPeers,
  indexChangeOf,
  LIMITS,
  needsNoClaim,
  type PeerId,
  type TxId,
} from "@quorate/core";
import type { TxCommit } from "@quorate/ports";
import type { ICompare, ITxnRequest } from "etcd3";
import type { Keys } from "../layout/keys.ts";
import * as op from "../client/ops.ts";
import { writeBan, writeDecision, writeRecord, writeViolation } from "../layout/values.ts";
import { writeSharingVote, writeVote } from "../layout/vote-value.ts";

/** One transaction's commit as a nested Txn, with what splitting needs to know. */
export interface PlannedCommit {
  /** Its place in the caller's list. */
  readonly index: number;
  readonly txId: TxId;
  /** Peers whose ban keys guard it. */
  readonly unbanned: readonly PeerId[];
  readonly request: ITxnRequest;
  /** Operations that etcd's limit counts for it. */
  readonly ops: number;
  /** Bytes of its keys and values, near enough. */
  readonly sizeBytes: number;
  /** Writes keys that other transactions write too (bans): not beside others in one Txn. */
  readonly alone: boolean;
}

// etcd refuses requests above 1.5 MiB; framing and field tags are not in our count.
const REQUEST_BYTES_MAX = 1024 * 1024;
const ROW_OVERHEAD_BYTES = 16;
const SHARED_PROOF_BYTES_MAX = 800;
// Far above what a set of ten trustees needs, and with room for siblings in the outer Txn.
const UNGROUPED_PUTS_MAX = 64;
// The outer Txn has one operation for a commit.
const OUTER_OPS = 1;

/**
 * Bans are rare, and a guard for each voter is a sixth of a commit. So the outer Txn first has one `shared` guard over
 * all bans. Only when that fails does each commit get its `own`.
 */
export type BanGuards = "shared" | "own";

/**
 * @param index the commit's place in the caller's list
 * @param proofsName of the key that has its votes' proofs, if they share one
 */
export function planCommit(
  keys: Keys,
  commit: TxCommit,
  index: number,
  banGuards: BanGuards = "own",
  proofsName?: string,
): PlannedCommit {
  const { writes, removes = false } = commit;
  const { txId } = writes;
  const unbanned = guardedPeers(writes);
  const puts = putsOf(keys, writes, proofsName);
  const indexChange = indexChangeOf(writes, commit.version === 0n || removes);
  if (indexChange === "add") puts.push({ key: keys.open(txId), value: "" });
  const compare = guards(keys, commit, banGuards === "own" ? unbanned : []);
  const success = puts.map(({ key, value }) => op.put(key, value));
  if (indexChange === "remove") success.push(op.remove(keys.open(txId)));
  // etcd refuses a Txn that writes a key twice.
  const isPut = (key: string): boolean => puts.some((one) => one.key === key);
  if (removes)
    for (const key of [keys.claim(txId), keys.decision(txId)])
      if (!isPut(key)) success.push(op.remove(key));
  const grouped = success.length > UNGROUPED_PUTS_MAX;
  const groupSize = Math.min(
    LIMITS.etcdTxnOpsMax - OUTER_OPS - compare.length,
    Math.ceil(Math.sqrt(success.length)),
  );
  const outer = grouped ? op.inGroups(success, groupSize) : success;
  const ops = Math.max(compare.length, outer.length) + (grouped ? groupSize : 0);
  assert(
    OUTER_OPS + ops <= LIMITS.etcdTxnOpsMax,
    "a set of at most 100 trustees fits one etcd Txn",
  );
  let sizeBytes = compare.length * (keys.root.length + 100);
  for (const { key, value } of puts) sizeBytes += key.length + value.length + ROW_OVERHEAD_BYTES;
  if (proofsName !== undefined) sizeBytes += SHARED_PROOF_BYTES_MAX * writes.newVotes.length;
  const request = { compare, success: outer };
  return { index, txId, unbanned, request, ops, sizeBytes, alone: writes.bans.length > 0 };
}

/** What must still be true. All are judged against the state before the whole outer Txn. */
function guards(
  keys: Keys,
  { version, writes, removes = false, bansSeen = 0n, votesSeen = 0n }: TxCommit,
  unbanned: readonly PeerId[],
): ICompare[] {
  const { txId } = writes;
  const compare = [op.unchanged(keys.status(txId), version)];
  for (const peer of unbanned) compare.push(op.notAfter(keys.banned(peer), bansSeen));
  // What opens must not have been decided before: of a purged transaction only the decision is left.
  if (!removes && (writes.decision !== null || version === 0n))
    compare.push(op.absent(keys.decision(txId)));
  // Whatever somebody has made of the status: a claimed transaction is never aborted.
  if (!removes && needsNoClaim(writes)) compare.push(op.absent(keys.claim(txId)));
  if (compare.length + writes.newVotes.length < LIMITS.etcdTxnOpsMax / 2) {
    for (const { vote } of writes.newVotes)
      compare.push(op.notAfter(keys.vote(txId, vote.nodeId), votesSeen));
  } else if (writes.newVotes.length > 0) {
    // Too many for a compare each. That no vote is younger than the snapshot the
    // decision rests on says the same: it has seen every vote there is.
    const votes = keys.votesOf(txId);
    compare.push(op.unchangedSince(votes, votesSeen > version ? votesSeen : version));
  }
  return compare;
}

function putsOf(keys: Keys, writes: TxCommit["writes"], proofsName: string | undefined) {
  const { txId } = writes;
  const puts: { readonly key: string; readonly value: string }[] = [];
  const add = (key: string, value: string): void => void puts.push({ key, value });
  for (const vote of writes.newVotes)
    add(
      keys.vote(txId, vote.vote.nodeId),
      proofsName ? writeSharingVote(vote, proofsName) : writeVote(vote, vote.peerId),
    );
  for (const [value, count] of writes.counts) add(keys.voteCount(txId, value), String(count));
  // Written even when the word stays the same: its revision is what the next commit is guarded by.
  add(keys.status(txId), writes.status);
  if (writes.record !== null) add(keys.record(txId), writeRecord(writes.record));
  const claim = claimOf(writes);
  if (claim !== null) add(keys.claim(txId), String(claim));
  if (writes.decision !== null) add(keys.decision(txId), writeDecision(writes.decision));
  for (const v of writes.violations) add(keys.violation(txId, v.peerId, v.type), writeViolation(v));
  for (const ban of writes.bans) add(keys.banned(ban.peerId), writeBan(ban, txId));
  return puts;
}

/** Outer Txns that each keep within etcd's limits, in the caller's order. */
export function splitCommits(
  planned: readonly PlannedCommit[],
  opsMax: number = LIMITS.etcdTxnOpsMax,
): readonly (readonly PlannedCommit[])[] {
  const batches: PlannedCommit[][] = [];
  let open: PlannedCommit[] = [];
  let deepest = 0;
  let sizeBytes = 0;
  for (const commit of planned) {
    if (commit.alone) {
      batches.push([commit]);
      continue;
    }
    const deeper = Math.max(deepest, commit.ops);
    const larger = sizeBytes + commit.sizeBytes;
    const full =
      open.length > 0 && (open.length + 1 + deeper > opsMax || larger > REQUEST_BYTES_MAX);
    if (full) open = [];
    if (open.length === 0) batches.push(open);
    deepest = full ? commit.ops : deeper;
    sizeBytes = full ? commit.sizeBytes : larger;
    open.push(commit);
  }
  return batches;
}
