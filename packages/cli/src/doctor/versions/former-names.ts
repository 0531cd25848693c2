import type { DoctorCheck } from "../check.ts";

/** Checks that an earlier release listed under another name. Scripts select a check by its name. */
const RENAMED = [{ name: "charters file", formerName: "file of charters" }];

/** The checks, each followed by a copy under every name that it has had. */
export function withFormerNames(checks: readonly DoctorCheck[]): readonly DoctorCheck[] {
  return checks.flatMap((check) => [
    check,
    ...RENAMED.filter(({ name }) => name === check.name).map(({ formerName }) => ({
      ...check,
      name: formerName,
    })),
  ]);
}
