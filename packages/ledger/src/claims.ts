import {
  concatBytes,
  type Evidence,
  evidenceTxId,
  framePartsOf,
  type PeerId,
  type Receipt,
  receiptSigningBytes,
  type SignedVote,
  sha256,
  type TxId,
  toBase64,
  utf8,
  type Verify,
  type VoteJson,
  voteFromJson,
} from "@quorate/core";
import type { Change } from "@quorate/ports";
import { type Claim, DECISIONS_MAX, type Decision } from "./entry.ts";

/** The longest frame has 87,384 characters in base64. Both parts then fit into an entry. */
const EVIDENCE_CHARS_MAX = 48_000;

/**
 * What one commit claims, each claim after those that it rests on. Pure: the writer and every
 * trustee get the same list, so a claim's place in it is its `step`.
 */
export function claimsOf(changes: readonly Change[], verify: Verify): readonly Claim[] {
  const votes: SignedVote[] = [];
  const accusations: Claim[] = [];
  const [aborts, results]: [Decision[], Decision[]] = [[], []];
  const receipts: Claim[] = [];
  for (const change of changes) {
    if (change.kind === "vote") votes.push(change.vote);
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
  const claims = [...voteClaims(votes, verify), ...accusations];
  for (const all of [aborts, results])
    while (all.length > 0)
      claims.push({ type: "decisions", decisions: all.splice(0, DECISIONS_MAX) });
  return [...claims, ...receipts];
}

export const voteClaims = (votes: readonly SignedVote[], verify: Verify): Claim[] =>
  framePartsOf(votes, verify).map((part) => ({ type: "votes", part }));

/** A violation after its evidence. */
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

/** SHA-256 over each receipt's signed bytes and its signature's text, in base64. */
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
