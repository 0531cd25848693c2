import type { Charter } from "../charter/charter.ts";
import type { Evidence } from "../evidence/evidence.ts";
import type { Epoch, NodeId } from "../ids.ts";
import { unwrap } from "../result.ts";
import { voteFromJson } from "../vote/vote-json.ts";
import type { Ban, Violation } from "./tally.ts";

/** An offender is known by its key. It may have no name in the id's charter. */
type MaybeNamed<T> = Omit<T, "nodeId"> & { readonly nodeId: NodeId | null };

/** The only epoch in which a verified ban holds: that of a minority vote. Null: for ever. */
export function epochOfBan({ evidence }: Pick<Ban, "evidence">): Epoch | null {
  return evidence.type === "MINORITY_VOTE" ? unwrap(voteFromJson(evidence.vote)).vote.epoch : null;
}

/** Whether a verified ban has ended with its charter. */
export function hasEnded(ban: Pick<Ban, "evidence">, { set }: { readonly set: Charter }): boolean {
  return (epochOfBan(ban) ?? set.epoch) < set.epoch;
}

/** A violation that its offender's own signatures prove, with the ban for it. */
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
