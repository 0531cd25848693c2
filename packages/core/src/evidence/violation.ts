/** The four kinds of misbehaviour that are recorded against a trustee. */
export type ViolationType = (typeof VIOLATION_TYPES)[number];

export const VIOLATION_TYPES = [
  "DOUBLE_VOTING",
  "MINORITY_VOTE",
  "INVALID_SIGNATURE",
  "SILENT_FAILURE",
] as const;

/**
 * How conclusive a violation's evidence is. PROOF evidence consists of signatures that only the
 * offender could have made, and leads to a permanent ban. OPINION evidence can also arise against
 * an honest node, so any resulting ban ends when the charter is replaced.
 */
export type EvidenceGrade = "PROOF" | "OPINION";

/**
 * The violations for which a peer can be banned. A missed deadline leaves no signed evidence, so it
 * never causes a ban.
 */
export type BanReason = (typeof BAN_REASONS)[number];

export const BAN_REASONS = ["DOUBLE_VOTING", "MINORITY_VOTE", "INVALID_SIGNATURE"] as const;

/** Whether a new ban of this grade replaces the peer's existing ban, if it has one. */
export function outweighs(grade: EvidenceGrade, before: EvidenceGrade | undefined): boolean {
  return before === undefined || (grade === "PROOF" && before === "OPINION");
}

export function gradeOf(type: ViolationType): EvidenceGrade {
  return type === "DOUBLE_VOTING" || type === "INVALID_SIGNATURE" ? "PROOF" : "OPINION";
}
