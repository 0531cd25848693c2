import {
  type ClusterId,
  err,
  fromBase64,
  ok,
  type PeerId,
  parsePeerId,
  publicKeyOf,
  type Result,
  type TxId,
  timeMs,
  unwrap,
  type VoteJson,
} from "@quorate/core";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { evidenceOf } from "../evidence/file-shape.ts";
import { decodeFrame } from "../evidence/frame.ts";
import type { TrusteeSet } from "../evidence/trustee-set.ts";
import { verifyStoredEvidence } from "../evidence/violations.ts";
import { type Vote, voteFromJson } from "../evidence/vote.ts";
import type { OldBan } from "../list/format.ts";
import type { History } from "./history.ts";
import { asFields, bytesIn, type Fields, fieldsIn } from "./stored-json.ts";

// Derives bans from verified evidence. Anyone with write access to etcd could change or delete a
// trustee set, and that must neither create a ban nor lift one.

export interface Proofs {
  /** The bans whose proof was verified, sorted by peer id. */
  readonly proven: readonly OldBan[];
  /**
   * Why stored evidence of a double vote or an invalid signature failed verification: up to
   * `FAILURES_MAX` distinct reasons.
   */
  readonly failures: readonly string[];
}

type Offence = Result<{ readonly peerId: PeerId; readonly txId: TxId }, string>;

/** Maximum failures to report, because a store may be full of junk. */
const FAILURES_MAX = 10;

/**
 * Collects proofs from every copied source, so that deleting a ban from one store does not lift it.
 * @param sets all known trustee sets. If two have the same epoch, the later one in the list is used
 */
export function readProofs(
  history: History,
  clusterId: ClusterId,
  sets: readonly TrusteeSet[],
): Proofs {
  const names = new Map(sets.flatMap(({ trustees }) => trustees.map((t) => [t.peerId, t.nodeId])));
  const bans = new Map<PeerId, OldBan>();
  const failures = new Set<string>();
  for (const [evidence, time] of evidenceIn(history)) {
    const reason = evidence["type"];
    if (reason !== "DOUBLE_VOTING" && reason !== "INVALID_SIGNATURE") continue;
    const offence = offenceIn(evidence, clusterId, sets);
    if (!offence.ok) {
      if (failures.size < FAILURES_MAX)
        failures.add(`stored evidence of ${reason} bans no trustee: ${offence.error}`);
      continue;
    }
    const { peerId, txId } = offence.value;
    const nodeId = names.get(peerId);
    if (nodeId !== undefined && !bans.has(peerId))
      bans.set(peerId, { peerId, nodeId, reason, txId, bannedAtMs: timeOf(time) });
  }
  const proven = [...bans.values()].sort((a, b) => (a.peerId < b.peerId ? -1 : 1));
  return { proven, failures: [...failures] };
}

function offenceIn(json: Fields, clusterId: ClusterId, sets: readonly TrusteeSet[]): Offence {
  const read = evidenceOf(json, "the evidence");
  if (!read.ok) return read;
  const evidence = read.value;
  if (evidence.type === "DOUBLE_VOTING") return doubleVote(evidence, clusterId);
  if (evidence.type === "INVALID_SIGNATURE" && isSignedByItsVoter(evidence.envelope.data, sets))
    return err("the vote's signature is valid under a key that its voter had");
  const byEpoch = new Map(sets.map((set) => [set.epoch, set]));
  return verifyStoredEvidence(json, byEpoch, verifyEd25519);
}

/** Verifies a double vote without a trustee set, since a peer id contains its public key. */
function doubleVote(
  { first, second }: { readonly first: VoteJson; readonly second: VoteJson },
  clusterId: ClusterId,
): Offence {
  // Can't fail: `evidenceOf` has validated the peer id.
  const peerId = unwrap(parsePeerId(first.peer_id));
  const a = voteSignedBy(peerId, first, clusterId);
  const b = voteSignedBy(peerId, second, clusterId);
  if (a === null || b === null)
    return err("the two votes in the ban's evidence are not both signed by one key");
  if (a.txId !== b.txId || a.value === b.value)
    return err("the two votes in the ban's evidence do not conflict");
  return ok({ peerId, txId: a.txId });
}

function voteSignedBy(peerId: PeerId, json: VoteJson, clusterId: ClusterId): Vote | null {
  const read = voteFromJson(json);
  const publicKey = publicKeyOf(peerId);
  if (!read.ok || publicKey === null) return null;
  const { vote, signedBytes, signature } = read.value;
  const isValid = vote.clusterId === clusterId && verifyEd25519(publicKey, signedBytes, signature);
  return isValid ? vote : null;
}

/**
 * Whether a batch of votes verifies under any key that its voter had in any trustee set. Without
 * this check, a set with a false key for an honest trustee would make all of that trustee's votes
 * look forged.
 */
function isSignedByItsVoter(data: string, sets: readonly TrusteeSet[]): boolean {
  const frame = decodeFrame(fromBase64(data) ?? new Uint8Array());
  if (frame === null) return false;
  return sets
    .flatMap(({ byNodeId }) => byNodeId.get(frame.vote.nodeId) ?? [])
    .some(({ publicKey }) => verifyEd25519(publicKey, frame.signedBytes, frame.signature));
}

/**
 * Parses a ban's time. The time is not signed, so an unreadable one becomes 0 and the ban remains
 * valid.
 */
function timeOf(time: unknown): number {
  const ms = timeMs(typeof time === "string" ? Date.parse(time) : time, "the time");
  return ms.ok ? ms.value : 0;
}

function* evidenceIn(history: History): Generator<readonly [evidence: Fields, time: unknown]> {
  for (const [, text] of history.etcdKeys("banned/")) {
    const { evidence, banned_at } = fieldsIn(text);
    yield [fieldsIn(bytesIn(evidence).toString()), banned_at];
  }
  for (const [, text] of history.etcdKeys("violations/")) {
    const { evidence, detected_at } = fieldsIn(text);
    yield [asFields(evidence), detected_at];
  }
  const timeColumns = { banned_peers: "banned_at", byzantine_violations: "detected_at" };
  for (const [table, column] of Object.entries(timeColumns))
    for (const [text, time] of history.select(`evidence_json, ${column}`, table))
      yield [fieldsIn(text), time];
  for (const [line] of history.select("line", "journal_accusation")) {
    const { kind, entry, first, second } = fieldsIn(line);
    const { evidence, detectedAtMs } = asFields(asFields(entry)["violation"]);
    if (kind === "conflict")
      yield [{ type: "DOUBLE_VOTING", first, second }, asFields(second)["timestamp"]];
    else yield [asFields(evidence), detectedAtMs];
  }
}
