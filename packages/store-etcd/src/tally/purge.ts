import { assert, decisionOf, type FinalDecision, type TxId } from "@quorate/core";
import type { AbortOptions, PurgeOutcome, PurgeRequest, TallyMaintenance } from "@quorate/ports";
import type { IRequestOp } from "etcd3";
import { mapInFlight } from "../client/in-flight.ts";
import * as op from "../client/ops.ts";
import { readEvenIfFull } from "../client/ranges.ts";
import { hasCode } from "../client/store-error.ts";
import { type Etcd, readKey } from "../layout/changes.ts";
import type { Keys } from "../layout/keys.ts";
import { writeDecision } from "../layout/values.ts";
import { ProofCollector } from "./shared-proofs.ts";

// Five reads each, and so within 128 operations; also as many nested Txns as one raft entry should hold.
const PER_TXN_MAX = 25;
const READS = 5;

interface Found extends PurgeRequest {
  /** Null when there is no status any more. */
  readonly status: { readonly word: string; readonly version: bigint } | null;
  readonly hasVotes: boolean;
  readonly hasDecision: boolean;
  /** Null when it is not settled, or its record does not say how. */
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

/** @returns null when it is to be purged. */
function verdictOf(found: Found): PurgeOutcome | null {
  const { status, hasVotes } = found;
  if (status === null) return "gone";
  if (found.decision === null) return "kept";
  if (!hasVotes && found.hasDecision && found.level === "votes") return "gone";
  // Once the votes are purged nothing is recorded any more: what moved the status since was the purge itself.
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
  // Written again though it stays the same: what was decided on the votes finds its guard void.
  if (level === "votes") success.push(op.put(keys.status(txId), status.word));
  else success.push(...[keys.status(txId), keys.record(txId), keys.claim(txId)].map(op.remove));
  return op.nested({ compare: [op.unchanged(keys.status(txId), status.version)], success });
}

/**
 * A full etcd refuses every Txn but takes plain deletions. No commit can come between, for those are Txns; a
 * commit that was on its way when room was made may still write a late vote, which then goes with the record.
 */
async function free({ hosts, keys }: Etcd, found: Found, options?: AbortOptions) {
  // Without its decision the votes are all that says that it is settled.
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
  const kvs = (await readEvenIfFull(etcd.hosts, reads, options)).map((range) => range.kvs[0]);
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
