import type { Charter } from "../charter/charter.ts";
import type { Evidence } from "../evidence/evidence.ts";
import type { Epoch, NodeId } from "../ids.ts";
import { unwrap } from "../result.ts";
import { voteFromJson } from "../vote/vote-json.ts";
import type { Ban, Violation } from "./tally.ts";

/**
 * Makes `nodeId` nullable, because an offender is identified by its key, and may have no node id in
 * the id's charter.
 */
type MaybeNamed<T> = Omit<T, "nodeId"> & { readonly nodeId: NodeId | null };

/**
 * The epoch to which a verified ban for a minority vote is limited. Null for any other ban, which
 * is permanent.
 */
export function epochOfBan({ evidence }: Pick<Ban, "evidence">): Epoch | null {
  return evidence.type === "MINORITY_VOTE" ? unwrap(voteFromJson(evidence.vote)).vote.epoch : null;
}

/**
 * Whether a verified ban has expired. A ban for a minority vote lasts only until its charter is
 * replaced.
 */
export function hasEnded(ban: Pick<Ban, "evidence">, { set }: { readonly set: Charter }): boolean {
  return (epochOfBan(ban) ?? set.epoch) < set.epoch;
}

/** Builds the violation and the ban for an offence that the offender's own signatures prove. */
export function provenOffence(
  { txId, peerId, nodeId }: MaybeNamed<Pick<Violation, "txId" | "peerId">>,
  evidence: Extract<Evidence, { readonly type: "DOUBLE_VOTING" | "INVALID_SIGNATURE" }>,
  atMs: number,
): { readonly violation: MaybeNamed<Violation>; readonly ban: MaybeNamed<Ban> } {
  const who = { peerId, nodeId, grade: "PROOF", evidence } as const;
  return {
    violation: { ...who, txId, type: evidence.type, detectedAtMs: atMs },
    ban: { ...who, reason: evidence.type, bannedAtMs: atMs },
  };
}
