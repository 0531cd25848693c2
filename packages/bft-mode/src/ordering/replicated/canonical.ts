import { assert, isRecord, toBase64 } from "@quorate/core";

/**
 * Converts a value to canonical JSON, so that equal values give equal text. Object keys are sorted,
 * and undefined fields are left out. A map keeps its order, which is part of the state. Types that
 * JSON lacks are tagged: `{"$n": digits}`, `{"$b": base64}` and `{"$m": entries}`.
 */
export function toCanonical(value: unknown): unknown {
  if (typeof value === "bigint") return { $n: String(value) };
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(toCanonical);
  if (value instanceof Uint8Array) return { $b: toBase64(value) };
  if (value instanceof Map) return { $m: Array.from(value, toCanonical) };
  assert(!(Symbol.iterator in value), "the state holds no other kind of collection");
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  fields.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(fields.map(([key, field]) => [key, toCanonical(field)]));
}

/** The inverse of `toCanonical`. It checks no shape, so the JSON must be verified by its hash. */
export function fromCanonical<T>(json: unknown): T {
  return revive(json) as T;
}

function revive(json: unknown): unknown {
  if (Array.isArray(json)) return json.map(revive);
  if (!isRecord(json)) return json;
  const { $n: digits, $b: base64, $m: entries } = json;
  if (typeof digits === "string") return BigInt(digits);
  if (typeof base64 === "string") return new Uint8Array(Buffer.from(base64, "base64"));
  if (Array.isArray(entries)) return new Map(fromCanonical<[unknown, unknown][]>(entries));
  return Object.fromEntries(Object.entries(json).map(([key, field]) => [key, revive(field)]));
}
