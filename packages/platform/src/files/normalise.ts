import {
  err,
  type FormatName,
  formatMark,
  isRecord,
  listOf,
  markedVersion,
  ok,
  type Reader,
  whyNewer,
} from "@quorate/core";
import { showKey } from "./json.ts";

/**
 * Undoes harmless changes that editors and tools make to JSON, such as key order and letter case.
 * It does not validate values: one of the wrong type passes through, and the strict reader rejects
 * it later.
 */
export type Normaliser = Reader<unknown>;

/**
 * Leaves a value unchanged. For numbers, and for case-sensitive text such as ids, sentences and
 * base64.
 */
export const asIs: Normaliser = ok;

export const hex: Normaliser = (input) =>
  ok(typeof input === "string" && /^(?:0x)?[\da-f]+$/i.test(input) ? input.toLowerCase() : input);

/**
 * Restores the ISO form of a time that PowerShell or another tool has reformatted. A time without a
 * zone is left unchanged.
 */
export const time: Normaliser = (input) => {
  const pattern = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d{1,3}0*)?(?:Z|[+-]\d\d:?\d\d)$/;
  const ms = typeof input === "string" && pattern.test(input) ? Date.parse(input) : Number.NaN;
  return ok(Number.isNaN(ms) ? input : new Date(ms).toISOString());
};

export function each(item: Normaliser): Normaliser {
  return listOf(item, Number.POSITIVE_INFINITY);
}

/** Puts an object's keys into this order. Refuses unknown and missing ones. */
export function ordered(fields: Readonly<Record<string, Normaliser>>): Normaliser {
  return (input, at) => {
    if (!isRecord(input)) return ok(input);
    const unknown = Object.keys(input).find((key) => !Object.hasOwn(fields, key));
    if (unknown !== undefined) return err(`${at} has the unknown key ${showKey(unknown)}`);
    const result: Record<string, unknown> = {};
    for (const [key, normalise] of Object.entries(fields)) {
      if (!Object.hasOwn(input, key)) return err(`${at} lacks the key "${key}"`);
      const value = normalise(input[key], `${at}.${key}`);
      if (!value.ok) return value;
      result[key] = value.value;
    }
    return ok(result);
  };
}

/** Like `ordered`, for an object whose first key, "format", names its format and version. */
export function marked(
  format: FormatName,
  fields: Readonly<Record<string, Normaliser>>,
): Normaliser {
  const normalise = ordered({ format: asIs, ...fields });
  return (input, at) => {
    const mark = isRecord(input) ? input["format"] : null;
    if (mark === formatMark(format)) return normalise(input, at);
    const newer = whyNewer(input, format, at);
    if (newer !== null) return err(newer);
    const isOurs = typeof mark === "string" && /^quorate-[a-z-]{1,30}\/\d{1,9}$/.test(mark);
    const found = isOurs ? `, but has ${mark}` : "";
    const remedy =
      markedVersion(input, format) === null ? "" : ": use the older release that wrote it";
    return err(`${at} must have the format ${formatMark(format)}${found}${remedy}`);
  };
}
