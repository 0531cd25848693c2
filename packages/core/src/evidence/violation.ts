/** The four ways to be Byzantine. */
export type ViolationType = (typeof VIOLATION_TYPES)[number];

export const VIOLATION_TYPES = [
  "DOUBLE_VOTING",
  "MINORITY_VOTE",
  "INVALID_SIGNATURE",
  "SILENT_FAILURE",
] as const;

/**
 * How sure a violation is (R7). PROOF: signatures that only the offender could
 * have made; its ban is permanent. OPINION: true of this transaction, but an
 * honest node can come into it; its ban, if any, ends with the charter.
 */
export type EvidenceGrade = "PROOF" | "OPINION";

/** Why a peer is out. Silence leaves no evidence, so it bans nobody. */
export type BanReason = (typeof BAN_REASONS)[number];

export const BAN_REASONS = ["DOUBLE_VOTING", "MINORITY_VOTE", "INVALID_SIGNATURE"] as const;

/** Whether a ban of this grade takes the place of the one that a peer has, if any. */
export function outweighs(grade: EvidenceGrade, before: EvidenceGrade | undefined): boolean {
  return before === undefined || (grade === "PROOF" && before === "OPINION");
}

export function gradeOf(type: ViolationType): EvidenceGrade {
  return type === "DOUBLE_VOTING" || type === "INVALID_SIGNATURE" ? "PROOF" : "OPINION";
}
