/** @param problem null when the check passes. @param otherwise what it says then */
export function checkOf<Name extends string>(
  name: Name,
  problem: string | null,
  otherwise: string,
) {
  return { name, ok: problem === null, detail: problem ?? otherwise };
}
