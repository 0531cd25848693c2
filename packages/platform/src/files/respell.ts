import { err, isRecord, ok, type Reader, type Result } from "@quorate/core";
import { showKey } from "./json.ts";

/** The keys of signed files that hold hexadecimal digits. Ids and base64 are case-sensitive. */
const HEX_KEYS = [
  "charter",
  "evmAddress",
  "oldIdsSha256",
  "previous",
  "publicKey",
  "signatures",
  "txHash",
];
const TIME_KEYS = ["at", "detectedAt", "timestamp"];

/**
 * Undoes the harmless changes that editors and tools make to a signed file: the order of keys, the
 * case of hexadecimal digits, and the spelling of times. Refuses unknown and missing keys. Any other
 * mistake passes through, for the strict reader to refuse.
 * @param reader the strict reader that will read the result
 * @param key the innermost key that holds the value
 */
export function respell(
  json: unknown,
  reader: Reader<unknown>,
  at: string,
  key = "",
): Result<unknown, string> {
  const { layout } = reader;
  if (layout === undefined) return ok(typeof json === "string" ? respellText(json, key) : json);
  if ("choose" in layout) return respell(json, layout.choose(json), at, key);
  if ("item" in layout)
    return Array.isArray(json) ? respellList(json, layout.item, at, key) : ok(json);
  return isRecord(json) ? respellObject(json, layout.fields, at) : ok(json);
}

function respellObject(
  json: Readonly<Record<string, unknown>>,
  fields: Readonly<Record<string, Reader<unknown>>>,
  at: string,
): Result<unknown, string> {
  const unknown = Object.keys(json).find((key) => !Object.hasOwn(fields, key));
  if (unknown !== undefined) return err(`${at} has the unknown key ${showKey(unknown)}`);
  const ordered: Record<string, unknown> = {};
  for (const [key, reader] of Object.entries(fields)) {
    if (!Object.hasOwn(json, key)) return err(`${at} lacks the key "${key}"`);
    const value = respell(json[key], reader, `${at}.${key}`, key);
    if (!value.ok) return value;
    ordered[key] = value.value;
  }
  return ok(ordered);
}

function respellList(
  json: readonly unknown[],
  item: Reader<unknown>,
  at: string,
  key: string,
): Result<unknown, string> {
  const items: unknown[] = [];
  for (const [index, entry] of json.entries()) {
    const value = respell(entry, item, `${at}.${index}`, key);
    if (!value.ok) return value;
    items.push(value.value);
  }
  return ok(items);
}

function respellText(text: string, key: string): string {
  if (HEX_KEYS.includes(key) && /^(?:0x)?[\da-f]+$/i.test(text)) return text.toLowerCase();
  return TIME_KEYS.includes(key) ? respellTime(text) : text;
}

/**
 * Restores the ISO form of a time that PowerShell or another tool has reformatted. A time without a
 * zone is left unchanged.
 */
export function respellTime(text: string): string {
  const pattern = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d{1,3}0*)?(?:Z|[+-]\d\d:?\d\d)$/;
  const ms = pattern.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(ms) ? text : new Date(ms).toISOString();
}
