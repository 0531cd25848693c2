// `--allow-mismatch` is the one way to accept a failed check. It lasts for one command, and is not
// saved in the bridge file, whose author could otherwise silence the owner's `bridge check`.

import { check, type DoctorCheck } from "../doctor/check.ts";
import { flag } from "../shell/command.ts";

export const ALLOW_MISMATCH = flag(
  "--allow-mismatch <keys>",
  "only warn if these checks fail: their keys, separated by commas",
  (keys: string, earlier?: string) => (earlier === undefined ? keys : `${earlier},${keys}`),
);

/** @param allowedMismatches the value of `--allow-mismatch` */
export const isAllowed = (key: string, allowedMismatches = ""): boolean =>
  allowedMismatches.split(",").some((one) => one.trim() === key);

/**
 * Turns each failed check that the user has allowed into a warning.
 * @param allowedMismatches the value of `--allow-mismatch`
 */
export function applyOverrides(
  checks: readonly DoctorCheck[],
  allowedMismatches: string | undefined,
): readonly DoctorCheck[] {
  return checks.map((one) => applyOverride(one, allowedMismatches));
}

function applyOverride(one: DoctorCheck, allowedMismatches: string | undefined): DoctorCheck {
  const { name, level, detail, advice } = one;
  if (level !== "fail") return one;
  if (isAllowed(name, allowedMismatches))
    return check(name, "warn", detail, "allowed by --allow-mismatch");
  const remedy = advice ?? "deploy with matching values";
  return { ...one, advice: `${remedy}. If this is intended, add --allow-mismatch ${name}` };
}
