/**
 * Builds a readiness check.
 * @param problem null if the check passes
 * @param otherwise the detail of a passing check
 * @param diagnosis the diagnosis of the error behind the problem
 */
export function checkOf<Name extends string>(
  name: Name,
  problem: string | null,
  otherwise: string,
  diagnosis?: string,
): { name: Name; ok: boolean; detail: string; diagnosis?: string | undefined } {
  if (problem === null) return { name, ok: true, detail: otherwise };
  return { name, ok: false, detail: problem, ...(diagnosis !== undefined && { diagnosis }) };
}
