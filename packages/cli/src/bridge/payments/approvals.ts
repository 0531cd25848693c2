// Reads which guardians have approved a held (timelocked) payment, and which have not.

import type { GuardReader } from "@quorate/bridge/chain";
import type { ApprovalRule, HoldApprovals } from "@quorate/bridge/deposits";
import { CliError } from "../../shell/failure.ts";
import type { GuardAccess } from "./route-access.ts";

/** Reads the required number of approvals, and the guardians. Null for a basic guard. */
export async function readApprovalRule(
  guard: GuardReader,
  block: number,
): Promise<ApprovalRule | null> {
  const required = await guard.approvalsRequired(block);
  return required === null ? null : { required, guardians: await guard.guardianAddresses(block) };
}

/**
 * Reads the guard's approval rule, for a command that needs one.
 * @param lack the end of the error message "… is a basic guard, which …"
 * @throws CliError if the guard does not use approvals
 */
export async function requireApprovalGuard(
  { history: { guard }, block }: GuardAccess,
  lack: string,
): Promise<ApprovalRule> {
  const rule = await readApprovalRule(guard, block);
  if (rule !== null) return rule;
  throw new CliError(
    `${guard.address} is a basic guard, which ${lack}. This command needs a QuorateApprovalGuard: docs/bridge/tasks.md#replace-a-guard says how to replace a guard`,
  );
}

export function describeApprovals({ required, approvedBy, missing }: HoldApprovals): string {
  const count = `${approvedBy.length} of ${required} required`;
  return missing.length === 0 ? count : `${count}; missing from ${missing.join(", ")}`;
}
