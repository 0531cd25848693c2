// Changes one field of a JSON-RPC answer, whatever its method.

/** What becomes of a number. A hash, an address and a word of data are treated as numbers too. */
const CHANGES = {
  zero: () => 0n,
  "one less": (value) => (value > 0n ? value - 1n : 1n),
  "one more": (value) => value + 1n,
  "a few more": (value) => value + 20n,
  "a hundredfold": (value) => 100n * (value + 1n),
  "a billion more": (value) => value + 1_000_000_001n,
  "a millionfold": (value) => 1_000_000n * (value + 1n),
  "beyond 64 bits": (value) => value + 2n ** 70n,
} satisfies Record<string, (value: bigint) => bigint>;

export type Distortion = keyof typeof CHANGES | "missing";
export const DISTORTIONS = [...Object.keys(CHANGES), "missing"] as readonly Distortion[];

const ADDRESS_DIGITS = 40;
const WORD_DIGITS = 64;

/** The paths of all values in an answer. The items of a list share one path, so all of them are changed. */
function pathsIn(value: unknown, path: string): string[] {
  if (value === null || typeof value !== "object") return [path];
  const inner = Array.isArray(value)
    ? value.flatMap((item) => pathsIn(item, `${path}[]`))
    : Object.entries(value).flatMap(([key, item]) => pathsIn(item, `${path}.${key}`));
  return [path, ...inner];
}

function distort(value: unknown, choice: number, distortion: Distortion): unknown {
  if (Array.isArray(value) && distortion !== "missing")
    return distortion.includes("more") ? [...value, ...value] : value.slice(1);
  if (distortion === "missing" || typeof value === "object") return null;
  if (typeof value === "boolean") return !value;
  const change = (hex: string): string => CHANGES[distortion](BigInt(`0x0${hex}`)).toString(16);
  const digits = typeof value === "number" ? value.toString(16) : (value as string).slice(2);
  if (digits.length < ADDRESS_DIGITS) return `0x${change(digits)}`;
  // A bloom that is zero hides every event.
  if (distortion === "zero" && digits.length === 512) return `0x${"0".repeat(512)}`;
  const from = WORD_DIGITS * (choice % Math.ceil(digits.length / WORD_DIGITS));
  const word = digits.slice(from, from + WORD_DIGITS);
  const changed = change(word).padStart(word.length, "0").slice(-word.length);
  return `0x${digits.slice(0, from)}${changed}${digits.slice(from + WORD_DIGITS)}`;
}

/** @param choice any whole number. It selects the field, and the word within a field of data */
export function falsify(
  result: unknown,
  choice: number,
  distortion: Distortion,
): { readonly field: string; readonly result: unknown } {
  const fields = [...new Set(pathsIn(result, "result"))];
  const field = fields[choice % fields.length] as string;
  const visit = (value: unknown, path: string): unknown => {
    if (path === field) return distort(value, Math.floor(choice / fields.length), distortion);
    if (value === null || typeof value !== "object") return value;
    if (Array.isArray(value)) return value.map((item) => visit(item, `${path}[]`));
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, visit(item, `${path}.${key}`)]),
    );
  };
  return { field, result: visit(result, "result") };
}
