import { assert, type PeerId, type TxId } from "@quorate/core";
import type { AbortOptions, CommitOutcome, TallyStore } from "@quorate/ports";
import { nested, put, rangeOf, txnOf, unchanged } from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import { isTooLarge } from "../client/store-error.ts";
import type { Etcd } from "../layout/changes.ts";
import { parseSnapshot, snapshotOps } from "../layout/snapshot.ts";
import { type PlannedCommit, planCommit, splitCommits } from "./commit-plan.ts";

// Enough to keep a leader's disk busy while replies are on their way; more only queues inside etcd.
const TXNS_IN_FLIGHT_MAX = 4;

export function commitsIn(etcd: Etcd): Pick<TallyStore, "read" | "commit"> {
  return {
    read: async (txId, options) => (await readTransaction(etcd, txId, [], options)).fresh,

    // As few outer Txns as the limits allow, some at a time. When one of them fails the whole call
    // does, once the others have ended. What they wrote stands, and a repetition finds it.
    commit: async (commits, epochVersion, options) => {
      const distinct = new Set(commits.map(({ writes }) => writes.txId));
      assert(distinct.size === commits.length, "the transactions of one call differ");
      const batches = splitCommits(commits.map((one, index) => planCommit(etcd.keys, one, index)));
      const outcomes = new Map<number, CommitOutcome | undefined>();
      const waiting = (function* () {
        yield* batches;
      })();
      const worker = async (): Promise<void> => {
        // Shared by the workers: an error leaves the loop, which ends the iterator for the others too.
        for (const batch of waiting) {
          const ends = await commitBatch(etcd, batch, epochVersion, options);
          for (const [at, { index }] of batch.entries()) outcomes.set(index, ends[at]);
        }
      };
      const workers = Math.min(TXNS_IN_FLIGHT_MAX, batches.length);
      const ends = await Promise.allSettled(Array.from({ length: workers }, worker));
      const failure = ends.find((end) => end.status === "rejected");
      if (failure !== undefined) throw failure.reason;
      return commits.map((_, index) => {
        const outcome = outcomes.get(index);
        assert(outcome !== undefined, "every commit has its outcome");
        return outcome;
      });
    },
  };
}

/** Reads one transaction at one revision, and which of `peers` are banned at it. */
async function readTransaction(
  etcd: Etcd,
  txId: TxId,
  peers: readonly PeerId[],
  options?: AbortOptions,
) {
  const reads = snapshotOps(etcd.keys, txId, peers);
  return parseSnapshot(etcd, txId, peers, await readRanges(etcd.hosts, "read", reads, options));
}

async function commitBatch(
  etcd: Etcd,
  batch: readonly PlannedCommit[],
  epochVersion: bigint,
  options?: AbortOptions,
): Promise<readonly CommitOutcome[]> {
  const outer = {
    compare: [unchanged(etcd.keys.epoch, epochVersion)],
    success: batch.map((commit) => nested(commit.request)),
    // etcd holds against its quota only what an outer Txn puts itself, in either branch: one of nested Txns alone is
    // let in however full it is, until the disk is. The put is carried out only when the epoch has moved.
    failure: [put(etcd.keys.counted, "")],
  };
  const response = await etcd.hosts.write("commit", outer, options).catch((error: unknown) => {
    if (isTooLarge(error)) return null;
    throw error;
  });
  // After a reply that was too large, what was written has its outcome in what is read now, as
  // after any lost reply. Or the epoch moved on. Both are rare, so they cost reads of their own.
  if (response?.succeeded !== true)
    return await Promise.all(
      batch.map(({ txId, unbanned }) => readTransaction(etcd, txId, unbanned, options)),
    );
  assert(response.responses.length === batch.length, "etcd answers every nested Txn");
  const { revision } = response.header;
  return batch.map(({ txId, unbanned, request }, at) => {
    const { succeeded, responses } = txnOf(response.responses[at]);
    if (!succeeded)
      return parseSnapshot(etcd, txId, unbanned, { ranges: responses.map(rangeOf), revision });
    assert(responses.length === request.success?.length, "etcd answers every put");
    return { kind: "committed", revision: BigInt(revision) };
  });
}
