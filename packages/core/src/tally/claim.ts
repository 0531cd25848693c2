import type { Charter } from "../charter/charter.ts";
import type { Value } from "../ids.ts";
import { countVotes, statusWrites, type TxSnapshot, type TxWrites, withClaim } from "./tally.ts";
import { type VerifiedVote, type Verify, verifyVote } from "../vote/verify.ts";
import { transition } from "./vote-fsm.ts";

/** What the stored votes themselves say, whatever the status key claims. */
export type Backing =
  | { readonly kind: "backed"; readonly value: Value }
  /** The status says so but the votes do not: somebody forged it. Never submitted. */
  | { readonly kind: "unbacked"; readonly validVotes: number; readonly needed: number }
  /** Somebody voted against it under strict-abort, or a vote that it needs is by one who signed another value too. */
  | { readonly kind: "dissent" };

/** The votes of this transaction that trustees of the charter really cast under it. */
export function validVotes(
  { txId, votes }: Pick<TxSnapshot, "txId" | "votes">,
  charter: Charter,
  verify: Verify,
): readonly VerifiedVote[] {
  const valid: VerifiedVote[] = [];
  for (const [nodeId, stored] of votes) {
    const read = verifyVote(stored, charter, verify);
    // From here on only what was read from the signed bytes: the stored reading of them proves nothing.
    if (read.ok && read.value.vote.txId === txId && read.value.vote.nodeId === nodeId)
      valid.push(read.value);
  }
  return valid;
}

/**
 * The charter under which t trustees voted this value, of those that count; null when there is none. Votes under different
 * charters are never added up: who founded a cluster as its only trustee would else decide for ever. Votes against the value
 * change nothing, so that nobody can stop what is claimed.
 * @param counting the charter in force first
 */
export function votedUnder(
  snapshot: Pick<TxSnapshot, "txId" | "votes">,
  value: Value,
  counting: readonly Charter[],
  verify: Verify,
): Charter | null {
  const voted = (charter: Charter): number =>
    countVotes(validVotes(snapshot, charter, verify)).get(value) ?? 0;
  return counting.find((charter) => voted(charter) >= charter.threshold) ?? null;
}

/**
 * Counts the votes whose signatures verify. A value that is to be claimed must have t of them, be the recorded one, and under
 * strict-abort have nobody against it. Once it is claimed only the t votes count.
 */
export function backing(snapshot: TxSnapshot, set: Charter, verify: Verify): Backing {
  const { record, claim } = snapshot;
  const valid = validVotes(snapshot, set, verify);
  if (claim !== null) {
    const votes = countVotes(valid).get(claim) ?? 0;
    return votes >= set.threshold
      ? { kind: "backed", value: claim }
      : { kind: "unbacked", validVotes: votes, needed: set.threshold };
  }
  const equivocators = new Set(
    [...snapshot.violations].filter(([, types]) => types.has("DOUBLE_VOTING")).map(([n]) => n),
  );
  const counts = [...countVotes(valid.filter(({ vote }) => !equivocators.has(vote.nodeId)))];
  const reached = counts.filter(([, count]) => count >= set.threshold);
  const winner = reached.length === 1 ? reached[0] : undefined;
  if (record === null || winner === undefined || record.value !== winner[0]) {
    const most = Math.max(0, ...counts.map(([, count]) => count));
    // Enough have signed it, and not all of them stood by it: that is no forgery.
    const value = record?.value ?? null;
    const signed = value === null ? 0 : (countVotes(valid).get(value) ?? 0);
    if (winner === undefined && reached.length === 0 && signed >= set.threshold)
      return { kind: "dissent" };
    return { kind: "unbacked", validVotes: most, needed: set.threshold };
  }
  if (set.rules.policy === "strict-abort" && (counts.length > 1 || equivocators.size > 0))
    return { kind: "dissent" };
  return { kind: "backed", value: winner[0] };
}

export type ClaimDecision =
  | { readonly kind: "claim"; readonly value: Value; readonly writes: TxWrites }
  /** Not THRESHOLD_REACHED, or no longer: nothing to do. */
  | { readonly kind: "not-ready" }
  | Exclude<Backing, { readonly kind: "backed" }>;

/**
 * Whether the submitter may take this transaction, from the stored votes alone:
 * it verifies every signature itself, so that a forged status or counter reaches nothing.
 * The writes are the claim: the status SUBMITTED and the write-once decision SUBMIT.
 * @param snapshot read after the settle window, at one revision
 */
export function decideClaim(snapshot: TxSnapshot, set: Charter, verify: Verify): ClaimDecision {
  if (withClaim(snapshot).status !== "THRESHOLD_REACHED") return { kind: "not-ready" };
  const backed = backing(snapshot, set, verify);
  if (backed.kind !== "backed") return backed;
  const writes = statusWrites(snapshot.txId, transition(snapshot.status, "SubmitSuccess"), {
    // Written again though it stays the same: history learns of a status by its record.
    record: snapshot.record,
    decision: { kind: "SUBMIT", value: backed.value },
  });
  return { kind: "claim", value: backed.value, writes };
}

/** The commit that follows the chain's finality. Null when the status is not SUBMITTED (confirmed already, or foreign). */
export function decideConfirm(
  stored: TxSnapshot,
  chain: { readonly txHash: string; readonly blockNumber: string },
): TxWrites | null {
  const snapshot = withClaim(stored);
  if (snapshot.status !== "SUBMITTED" || snapshot.record === null) return null;
  return statusWrites(snapshot.txId, transition(snapshot.status, "ConfirmationReceived"), {
    record: { ...snapshot.record, chain },
    decision: null,
  });
}
