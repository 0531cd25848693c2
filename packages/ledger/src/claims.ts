import {
  allFitValueBits,
  concatBytes,
  type Evidence,
  evidenceTxId,
  fitsValueBits,
  framePartsOf,
  fromBase64,
  namedVote,
  type PeerId,
  type Receipt,
  receiptSigningBytes,
  type SignedVote,
  sha256,
  type TxId,
  toBase64,
  utf8,
  type Verify,
  type Vote,
  type VoteJson,
  voteFromJson,
} from "@quorate/core";
import type { Change } from "@quorate/core/ports";
import { type Claim, DECISIONS_MAX, type Decision } from "./entry.ts";

/**
 * A forged gossip message that is longer than this is split between two ledger entries. The longest
 * message has 87,384 characters in base64, so each part fits into an entry.
 */
const EVIDENCE_CHARS_MAX = 48_000;

/**
 * Converts one commit's changes into claims (candidate ledger entries), each after the claims that
 * it depends on. Pure: the writer and every trustee compute the same list, so a claim's index is
 * its `step`.
 */
export function claimsOf(changes: readonly Change[], verify: Verify): readonly Claim[] {
  const votes: SignedVote[] = [];
  const parts: Claim[] = [];
  const accusations: Claim[] = [];
  const [aborts, results]: [Decision[], Decision[]] = [[], []];
  const receipts: Claim[] = [];
  for (const change of changes) {
    if (change.kind === "vote") votes.push(change.vote);
    else if (change.kind === "part") parts.push({ type: "votes", part: change.part });
    else if (change.kind === "violation") {
      const { txId, peerId, evidence } = change.violation;
      accusations.push(...accusation(txId, peerId, evidence, verify));
    } else if (change.kind === "ban" && change.ban !== null) {
      const { peerId, reason: kind, evidence } = change.ban;
      const txId = evidenceTxId(evidence);
      if (txId !== null)
        accusations.push(...accusation(txId, peerId, evidence, verify), {
          type: "ban",
          txId,
          peerId,
          kind,
        });
    } else if (change.kind === "claim" && change.value !== null)
      results.push({ txId: change.txId, value: change.value, reason: null });
    else if (change.kind === "decision" && change.decision?.kind === "ABORT") {
      const { reason } = change.decision;
      aborts.push({ txId: change.txId, value: null, reason });
    } else if (change.kind === "receipts") receipts.push(...digestOf(change.receipts));
  }
  const claims = [...parts, ...voteClaims(votes, verify), ...accusations];
  for (const all of [aborts, results])
    while (all.length > 0)
      claims.push({ type: "decisions", decisions: all.splice(0, DECISIONS_MAX) });
  return [...claims, ...receipts];
}

export const voteClaims = (votes: readonly SignedVote[], verify: Verify): Claim[] =>
  framePartsOf(votes, verify).map((part) => ({ type: "votes", part }));

/**
 * The candidate ledger entries for one violation: first its evidence, then the violation itself.
 */
function accusation(txId: TxId, peerId: PeerId, evidence: Evidence, verify: Verify): Claim[] {
  const violation = { type: "violation", txId, peerId, kind: evidence.type } as const;
  const votes = votesIn(evidence).map(voteFromJson);
  const signed = votes.flatMap((vote) => (vote.ok ? vote.value : []));
  if (evidence.type !== "INVALID_SIGNATURE")
    return [...voteClaims(signed, verify), { ...violation, envelope: null }];
  const { envelope } = evidence;
  const split = envelope.data.length > EVIDENCE_CHARS_MAX ? EVIDENCE_CHARS_MAX : 0;
  const last = { ...violation, envelope: { ...envelope, data: envelope.data.slice(split) } };
  return split === 0 ? [last] : [{ type: "evidence", data: envelope.data.slice(0, split) }, last];
}

function votesIn(evidence: Evidence): readonly VoteJson[] {
  if (evidence.type === "DOUBLE_VOTING") return [evidence.first, evidence.second];
  return evidence.type === "MINORITY_VOTE" ? [...evidence.majority, evidence.vote] : [];
}

/**
 * Whether a change contains a value wider than 64 bits. A 64-bit cluster must drop such a change
 * before `claimsOf`. Release 0.1.0 can't read it, and all trustees must number a commit's entries
 * in the same way.
 */
export function claimsWideValue(change: Change): boolean {
  if (change.kind === "vote") return !fitsValueBits(change.vote.vote.value, 64);
  if (change.kind === "claim" && change.value !== null) return !fitsValueBits(change.value, 64);
  if (change.kind === "violation")
    return !allFitValueBits(readableVotes(change.violation.evidence), 64);
  if (change.kind === "ban" && change.ban !== null)
    return !allFitValueBits(votesOfBan(change.ban.evidence), 64);
  return false;
}

function readableVotes(evidence: Evidence): Vote[] {
  return votesIn(evidence)
    .map(voteFromJson)
    .flatMap((read) => (read.ok ? read.value.vote : []));
}

/**
 * The votes in a ban's evidence. For a forged message only its first vote is returned, which
 * supplies the ban's transaction id.
 */
function votesOfBan(evidence: Evidence): Vote[] {
  if (evidence.type !== "INVALID_SIGNATURE") return readableVotes(evidence);
  const frame = fromBase64(evidence.envelope.data);
  const first = frame && namedVote(frame);
  return first === null ? [] : [first];
}

/** SHA-256 over each refusal receipt's signed bytes and its signature's text, in base64. */
export function receiptsDigest(receipts: readonly Receipt[]): string {
  const parts = receipts.flatMap((one) => [receiptSigningBytes(one), utf8(one.signature)]);
  return toBase64(sha256(concatBytes(...parts)));
}

function digestOf(receipts: readonly Receipt[]): Claim[] {
  const [one] = receipts;
  if (one === undefined) return [];
  const { nodeId, runStartedAtMs, sequence: first } = one;
  const txIds = [...new Set(receipts.flatMap(({ txId }) => txId ?? []))];
  const [count, digest] = [receipts.length, receiptsDigest(receipts)];
  return [{ type: "receipts", nodeId, runStartedAtMs, first, count, txIds, digest }];
}
