import { assert, decisionOf, type FinalDecision, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  PurgeOutcome,
  PurgeRequest,
  TallyMaintenance,
} from "@quorate/core/ports";
import type { IRequestOp } from "etcd3";
import { mapInFlight } from "../client/in-flight.ts";
import * as op from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { hasCode } from "../client/store-error.ts";
import { type Etcd, readKey } from "../layout/changes.ts";
import type { Keys } from "../layout/keys.ts";
import { writeDecision } from "../layout/values.ts";
import { ProofCollector } from "./shared-proofs.ts";

// Ids per Txn. Five reads per id stay within etcd's 128 operations, and one Raft entry should not
// hold more nested Txns.
const PER_TXN_MAX = 25;
const READS = 5;

interface Found extends PurgeRequest {
  /** The id's stored status. Null if it has no status key, as after a full purge. */
  readonly status: { readonly word: string; readonly version: bigint } | null;
  readonly hasVotes: boolean;
  readonly hasDecision: boolean;
  /**
   * The id's final decision. Null if the id is neither confirmed nor aborted, or if its record does
   * not give the outcome.
   */
  readonly decision: FinalDecision | null;
}

const votesOf = (keys: Keys, txId: TxId): string[] => [keys.votesOf(txId), keys.voteCountsOf(txId)];

export function purgesIn(etcd: Etcd): Pick<TallyMaintenance, "purge" | "drop"> {
  const { hosts, keys } = etcd;
  const proofs = new ProofCollector(etcd);
  return {
    purge: async (requests, options) => {
      const distinct = new Set(requests.map(({ txId }) => txId));
      assert(distinct.size === requests.length, "the transactions of one call differ");
      const parts = op.chunksOf(requests, PER_TXN_MAX);
      const purgeAll = () => mapInFlight(parts, (part) => purgeSome(etcd, part, options));
      return (await proofs.releasing([...distinct], options, purgeAll)).flat();
    },

    drop: async (txId, version, options) => {
      const compare = [
        op.unchanged(keys.status(txId), version),
        op.absent(keys.decision(txId)),
        op.absent(keys.claim(txId)),
      ];
      const success = [
        ...votesOf(keys, txId).map(op.removeRange),
        ...[keys.status(txId), keys.record(txId)].map(op.remove),
      ];
      const write = () => hosts.write("purge", { compare, success }, options);
      return (await proofs.releasing([txId], options, write)).succeeded;
    },
  };
}

async function purgeSome(
  etcd: Etcd,
  requests: readonly PurgeRequest[],
  options?: AbortOptions,
): Promise<readonly PurgeOutcome[]> {
  const found = await lookAt(etcd, requests, options);
  const ready = found.filter((one) => verdictOf(one) === null);
  if (ready.length === 0) return found.map((one) => verdictOf(one) ?? "kept");
  const ends = new Map<TxId, PurgeOutcome>();
  try {
    const success = ready.map((one) => purgeOp(etcd.keys, one));
    const { responses } = await etcd.hosts.write("purge", { success }, options);
    for (const [at, { txId }] of ready.entries())
      ends.set(txId, op.txnOf(responses[at]).succeeded ? "purged" : "kept");
  } catch (error) {
    if (!hasCode(error, "NO_SPACE")) throw error;
    for (const one of ready) ends.set(one.txId, await free(etcd, one, options));
  }
  return found.map((one) => verdictOf(one) ?? ends.get(one.txId) ?? "kept");
}

/**
 * Checks whether an id should be purged.
 * @returns null if it should, and otherwise the outcome to report
 */
function verdictOf(found: Found): PurgeOutcome | null {
  const { status, hasVotes } = found;
  if (status === null) return "gone";
  if (found.decision === null) return "kept";
  if (!hasVotes && found.hasDecision && found.level === "votes") return "gone";
  // Keep an id whose status changed after `throughRevision`. Once its votes are purged, this check
  // is skipped, because only the purge itself has changed the status since.
  if (hasVotes && status.version > found.throughRevision) return "kept";
  return null;
}

function purgeOp(keys: Keys, { txId, level, status, decision }: Found): IRequestOp {
  assert(status !== null && decision !== null, "only what is settled is purged");
  const success: IRequestOp[] = [
    ...votesOf(keys, txId).map(op.removeRange),
    op.nested({
      compare: [op.absent(keys.decision(txId))],
      success: [op.put(keys.decision(txId), writeDecision(decision))],
    }),
  ];
  // Rewrite the unchanged status, so that a pending commit that is based on the deleted votes fails
  // its guard.
  if (level === "votes") success.push(op.put(keys.status(txId), status.word));
  else success.push(...[keys.status(txId), keys.record(txId), keys.claim(txId)].map(op.remove));
  return op.nested({ compare: [op.unchanged(keys.status(txId), status.version)], success });
}

/**
 * Frees an id's votes when etcd is full, which refuses every Txn but accepts plain deletions. No
 * guard is needed, because commits are Txns and are refused too. A commit in flight may still write
 * a late vote once there is room, and that vote is later purged with the record.
 */
async function free({ hosts, keys }: Etcd, found: Found, options?: AbortOptions) {
  // Keep the votes of an id that has no decision key, because a full etcd can't write that key.
  if (!found.hasVotes || !found.hasDecision) return "kept";
  for (const range of votesOf(keys, found.txId).map(op.below))
    await hosts.once("purge", (client, call) => client.kv.deleteRange(range, call), options);
  return "freed";
}

async function lookAt(etcd: Etcd, requests: readonly PurgeRequest[], options?: AbortOptions) {
  const { keys } = etcd;
  const reads = requests.flatMap(({ txId }) => [
    op.get(keys.status(txId)),
    op.get(keys.record(txId)),
    op.get(keys.decision(txId)),
    op.getRange(keys.votesOf(txId), { limit: 1, keys_only: true }),
    op.get(keys.claim(txId)),
  ]);
  const { ranges } = await readRanges(etcd.hosts, "read", reads, options);
  const kvs = ranges.map((range) => range.kvs[0]);
  return requests.map((request, i): Found => {
    const [status, record, decision, vote, claim] = kvs.slice(i * READS, (i + 1) * READS);
    return {
      ...request,
      status:
        status === undefined
          ? null
          : { word: op.textOf(status.value), version: BigInt(status.mod_revision) },
      hasVotes: vote !== undefined,
      hasDecision: readKey(keys, "decision", decision) !== null,
      decision: decisionOf({
        status: readKey(keys, "status", status)?.status ?? null,
        record: readKey(keys, "record", record)?.record ?? null,
        claim: readKey(keys, "claim", claim)?.value ?? null,
      }),
    };
  });
}
