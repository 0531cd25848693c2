import {
  adoptVerifiedPart,
  assert,
  type FramePart,
  type PeerId,
  partsOfVerified,
  type SignedVote,
  type TxId,
  type Verify,
  type Vote,
} from "@quorate/core";
import type { Change, ChangeSet } from "@quorate/core/ports";
import { keyOf } from "./history-rows.ts";

/** A change set in a form that is cheap to copy to another thread. */
export interface PackedChanges {
  readonly revision: bigint;
  readonly changes: readonly (Change | PackedVote)[];
  /** The verified proofs of the packed votes. */
  readonly parts: readonly FramePart[];
}

/** A vote without its proof. */
interface PackedVote {
  readonly kind: "packed vote";
  readonly txId: TxId;
  readonly vote: Vote;
  readonly peerId: PeerId;
}

/** Neither history's rows nor the ledger's entries depend on these changes. */
const UNUSED: ReadonlySet<Change["kind"]> = new Set(["count", "archived", "batch", "presence"]);

/**
 * Replaces the votes' individual proofs with one for each frame, so that history neither hashes nor
 * verifies them again. If any vote is unverified, all keep their proofs and history judges them.
 * The order is preserved, because every trustee must derive the same ledger entries.
 */
export function packChanges({ revision, changes }: ChangeSet): PackedChanges {
  const used = changes.filter(({ kind }) => !UNUSED.has(kind));
  const votes = used.filter((change) => change.kind === "vote").map(({ vote }) => vote);
  const parts = partsOfVerified(votes);
  if (parts === null) return { revision, changes: used, parts: [] };
  const pack = (change: Change): Change | PackedVote =>
    change.kind === "vote"
      ? { kind: "packed vote", txId: change.txId, vote: change.vote.vote, peerId: change.peerId }
      : change;
  return { revision, changes: used.map(pack), parts };
}

/** @param verify the function with which history would otherwise verify the votes */
export function unpackChanges(packed: PackedChanges, verify: Verify): ChangeSet {
  const signed = new Map<string, SignedVote>();
  for (const part of packed.parts)
    for (const one of adoptVerifiedPart(part, verify)) signed.set(keyOf(one.vote), one);
  const unpack = (change: Change | PackedVote): Change => {
    if (change.kind !== "packed vote") return change;
    const vote = signed.get(keyOf(change.vote));
    assert(vote !== undefined, "each packed vote is in a part");
    return { kind: "vote", txId: change.txId, vote, peerId: change.peerId };
  };
  return { revision: packed.revision, changes: packed.changes.map(unpack) };
}
