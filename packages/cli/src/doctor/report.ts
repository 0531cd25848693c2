import { exitCodeIf } from "../shell/failure.ts";
import { table } from "../shell/table.ts";
import type { Output } from "../shell/terminal.ts";
import type { DoctorCheck } from "./check.ts";

/**
 * Prints the checks and a summary line.
 * @returns the exit code, which is 0 unless a check failed
 */
export function reportChecks(checks: readonly DoctorCheck[], out: Output): number {
  const count = (level: DoctorCheck["level"]) => checks.filter((c) => c.level === level).length;
  const ok = count("fail") === 0;
  const { good, warn, bad, dim } = out.dataStyle;
  const rows = checks.flatMap(({ name, level, detail, advice }) => [
    [name, { ok: good, warn, fail: bad }[level](level), detail],
    ...(advice === null ? [] : [["", "", dim(`→ ${advice}`)]]),
  ]);
  const sum = `${count("ok")} ok, ${count("warn")} with warnings, ${count("fail")} failed`;
  const text = `${table(["CHECK", "", "DETAIL"], rows, dim)}\n\n${(ok ? good : bad)(sum)}`;
  out.answer({ ok, checks }, text);
  return exitCodeIf(ok);
}
