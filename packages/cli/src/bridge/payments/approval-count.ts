// Checks k, the number of guardians' approvals that a held payment needs, for the commands that set
// or verify it.

import { flag } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { wholeNumber } from "../../shell/options.ts";

/** Must match `QuorateApprovalGuard.GUARDIANS_MAX`. */
export const GUARDIANS_MAX = 248;

export const THRESHOLD = flag(
  "--threshold <t>",
  "the cluster's present threshold, which the required approvals must exceed",
  wholeNumber(1, 100),
);

/** The name of both the constructor's parameter and the guard's view. */
export const APPROVALS_ARGUMENT = "approvalsRequired";
/** The key of k in a bridge file, and for `--allow-mismatch`. */
export const APPROVALS_KEY = `arguments.${APPROVALS_ARGUMENT}`;
export const OVERRIDE_ADVICE = `To accept that risk, add --allow-mismatch ${APPROVALS_KEY}`;

/**
 * Explains why the required number of approvals is too low to stop a thief who controls `threshold`
 * trustees' machines. Null if it is high enough.
 */
export function whyTooFew(required: number, threshold: number): string | null {
  if (required > threshold) return null;
  return `k = ${required} is not above the cluster's threshold t = ${threshold}. A thief who takes t trustees' machines has their guardian keys too, and can approve a forgery of all funds`;
}

/**
 * A warning if a hold needs every guardian's approval, so that one offline guardian blocks it.
 * Otherwise null.
 */
export function spareGuardianAdvice(required: number, guardians: number): string | null {
  if (required !== guardians) return null;
  return `a hold needs the approval of every guardian, so large payments wait while any watch is down. Add one more guardian, which needs no node: see ${COMMAND} bridge configure watch`;
}
