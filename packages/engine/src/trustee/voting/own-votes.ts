import { equalBytes, type NodeId, type SignedVote, type Vote, verifyVote } from "@quorate/core";
import type { AbortOptions, OpenTransaction, TallyFeed, VoteJournal } from "@quorate/core/ports";
import type { NodeUses } from "../uses.ts";

export interface OwnVoteDependencies extends NodeUses<"logger" | "verify" | "signer" | "sets"> {
  readonly journal: VoteJournal;
  readonly store: Pick<TallyFeed, "read" | "readVotesOf">;
}

/**
 * Returns a stored vote if this trustee's key signed it. Any trustee can write a vote in another's
 * name, and such a forgery is not binding.
 */
export function ownVote(
  stored: SignedVote | undefined,
  { sets, signer, verify }: OwnVoteDependencies,
): Vote | undefined {
  const charter = stored === undefined ? undefined : sets().get(stored.vote.epoch);
  if (stored === undefined || charter === undefined) return undefined;
  const read = verifyVote(stored, charter, verify);
  const key = read.ok && charter.byPeerId.get(read.value.peerId)?.publicKey;
  if (!read.ok || !key || !equalBytes(key, signer.publicKey)) return undefined;
  return read.value.vote.txId === stored.vote.txId ? read.value.vote : undefined;
}

function isInJournal({ txId, value, epoch }: Vote, journal: VoteJournal): boolean {
  const entry = journal.get(txId);
  return entry?.value === value && entry.epoch === epoch;
}

/**
 * Adds this trustee's stored votes on these ids to the journal, in case it was lost or restored
 * from an older copy. Idempotent.
 * @param onMissing called with the votes that the journal lacks, before the journal has them
 */
export async function completeJournal(
  nodeId: NodeId,
  transactions: readonly OpenTransaction[],
  dependencies: OwnVoteDependencies,
  options: AbortOptions,
  onMissing?: (votes: readonly Vote[]) => void,
): Promise<void> {
  const { journal, store, logger } = dependencies;
  const unknown = transactions.filter(({ txId }) => journal.get(txId) === undefined);
  if (unknown.length === 0) return;
  const txIds = unknown.map(({ txId }) => txId);
  const stored = await store.readVotesOf(nodeId, txIds, options);
  // The node may have voted during the read.
  const found = stored
    .flatMap((vote) => ownVote(vote, dependencies) ?? [])
    .filter((vote) => !isInJournal(vote, journal));
  // An id's record is kept after its votes are purged. If it shows that this trustee voted, the
  // journal is missing that vote.
  const hasVoted = unknown.some(
    ({ record }) =>
      dependencies.sets().get(record.epoch)?.byNodeId.has(nodeId) === true &&
      (record.unanimous || record.absent?.includes(nodeId) === false),
  );
  if (found.length === 0 && !hasVoted) return;
  if (found.length > 0) onMissing?.(found);
  // A record is not signed, so it is no proof of a stale journal.
  else if (!journal.hasGaps)
    logger.warn(
      "the cluster's records list votes of this trustee that its vote journal lacks. If its directory was restored or cloned, follow the runbook JournalStale",
    );
  journal.noteGaps();
  await journal.append(found);
  if (found.length > 0)
    logger.warn(
      "the vote journal was lost or out of date, so its missing votes were restored from the cluster",
      {
        votes: found.length,
      },
    );
}
