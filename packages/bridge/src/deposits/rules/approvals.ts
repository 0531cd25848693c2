import type { Hex } from "@quorate/core/ports";

export interface ApprovalRule {
  readonly required: number;
  readonly guardians: readonly Hex[];
}

export interface HoldApprovals {
  readonly required: number;
  readonly approvedBy: readonly Hex[];
  /** The guardians that have not approved. The list is empty once the hold has enough approvals. */
  readonly missing: readonly Hex[];
}

export function holdApprovalsOf(
  { required, guardians }: ApprovalRule,
  approvedBy: readonly Hex[],
): HoldApprovals {
  const others = guardians.filter((guardian) => !approvedBy.includes(guardian));
  return { required, approvedBy, missing: approvedBy.length < required ? others : [] };
}
