import { err, ok, type Result } from "./result.ts";
import { LIMITS } from "./limits.ts";
import { type Epoch, parseEpoch } from "./ids.ts";

// Readers for data that all trustees must accept or refuse alike, or that is read often. What people
// write is read with zod: see "Reading JSON" in docs/internals/formats.md.

/**
 * Validates a parsed JSON value, and rebuilds it from the validated parts so that no unchecked data
 * passes through. Never throws.
 * @param at the value's location, for error messages
 */
export interface Reader<T> {
  (input: unknown, at: string): Result<T, string>;
  /** Absent if the value has no parts. It has no effect on what the reader accepts. */
  readonly layout?: Layout | undefined;
}

/** The readers of a value's parts, from which the key order of a saved file is restored. */
type Layout =
  | { readonly fields: Readonly<Record<string, Reader<unknown>>> }
  | { readonly item: Reader<unknown> }
  | { readonly choose: (input: unknown) => Reader<unknown> };

function withLayout<T>(layout: Layout | undefined, read: Reader<T>): Reader<T> {
  return Object.assign(read, { layout });
}

/** Reads JSON text, such as a file's. */
export function parseJson<T>(text: string, at: string, reader: Reader<T>): Result<T, string> {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return err(`${at} is not JSON`);
  }
  return reader(json, at);
}

/** The type that a reader returns on success. */
export type ReadBy<R> = R extends Reader<infer T> ? Readonly<T> : never;

type Readers<T> = { readonly [K in keyof T]: Reader<T[K]> };

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A reader for an object with these fields, in any order. Other keys are dropped. */
export function fieldsOf<T extends object>(fields: Readers<T>): Reader<T> {
  const readers = Object.entries<Reader<unknown>>(fields);
  return withLayout({ fields }, (input, at) => {
    if (!isRecord(input)) return err(`${at} is not an object`);
    const read: Record<string, unknown> = {};
    for (const [key, reader] of readers) {
      const value = reader(input[key], `${at}.${key}`);
      if (!value.ok) return value;
      read[key] = value.value;
    }
    // The cast is safe: each key of T was validated by its own reader.
    return ok(read as T);
  });
}

/** An object with exactly these keys, in this order. */
export function objectOf<T extends object>(fields: Readers<T>): Reader<T> {
  const expected = Object.keys(fields).join(", ");
  const read = fieldsOf(fields);
  return withLayout(read.layout, (input, at) =>
    isRecord(input) && Object.keys(input).join(", ") !== expected
      ? err(`${at} must have the keys ${expected}, in this order and no others`)
      : read(input, at),
  );
}

export function listOf<T>(item: Reader<T>, countMax: number): Reader<readonly T[]> {
  return withLayout({ item }, (input, at) => {
    if (!Array.isArray(input)) return err(`${at} is not a list`);
    if (input.length > countMax) return err(`${at} has more than ${countMax} entries`);
    const read: T[] = [];
    for (const entry of input) {
      // Build the entry's path only after a failure, because that string costs more than most
      // readers do.
      const quick = item(entry, at);
      const value = quick.ok ? quick : item(entry, `${at}.${read.length}`);
      if (!value.ok) return value;
      read.push(value.value);
    }
    return ok(read);
  });
}

export function nullable<T>(reader: Reader<T>): Reader<T | null> {
  return withLayout<T | null>(reader.layout, (input, at) =>
    input === null ? ok(null) : reader(input, at),
  );
}

export function optional<T>(reader: Reader<T>): Reader<T | undefined> {
  return (input, at) => (input === undefined ? ok(undefined) : reader(input, at));
}

/** Checks or converts what a reader has accepted. */
export function refined<From, To>(
  reader: Reader<From>,
  refine: (value: From, at: string) => Result<To, string>,
): Reader<To> {
  return withLayout(reader.layout, (input, at) => {
    const read = reader(input, at);
    return read.ok ? refine(read.value, at) : read;
  });
}

/** A reader for a value whose fields depend on its content, such as on its type. */
export function chosenBy<T>(choose: (input: unknown) => Reader<T>): Reader<T> {
  return withLayout({ choose }, (input, at) => choose(input)(input, at));
}

/**
 * Makes a reader from an id parser. Only the canonical spelling is accepted, although the parser
 * itself may allow others, such as an address in capitals.
 */
export function parsedBy<T>(
  parse: (input: unknown) => Result<T, { readonly message: string }>,
): Reader<T> {
  return (input, at) => {
    const read = parse(input);
    if (!read.ok) return err(`${at}: ${read.error.message}`);
    const isOther = typeof read.value === "string" && read.value !== input;
    return isOther ? err(`${at} must be written as ${read.value}`) : read;
  };
}

export function wordOf<const T extends string>(words: readonly T[]): Reader<T> {
  return (input, at) => {
    const word = words.find((w) => w === input);
    return word === undefined ? err(`${at} must be one of ${words.join(", ")}`) : ok(word);
  };
}

/**
 * A reader for strings that match a pattern.
 * @param what describes the expected string in the error message
 */
export function textLike(pattern: RegExp, what: string): Reader<string> {
  return (input, at) =>
    typeof input === "string" && pattern.test(input) ? ok(input) : err(`${at} is not ${what}`);
}

export const wholeNumber: Reader<number> = (input, at) =>
  typeof input === "number" && Number.isSafeInteger(input) && input >= 0
    ? ok(input)
    : err(`${at} is not a whole number`);

export const trueOrFalse: Reader<boolean> = (input, at) =>
  typeof input === "boolean" ? ok(input) : err(`${at} is neither true nor false`);

/**
 * A time in ms since the Unix epoch. It must be within the range of `Date`, because formatting a
 * larger one would throw.
 */
export const timeMs: Reader<number> = (input, at) => {
  const ms = wholeNumber(input, at);
  return ms.ok && ms.value > LIMITS.issuedAtMsMax ? err(`${at} is not a time`) : ms;
};

export const epochNumber: Reader<Epoch> = (input, at) =>
  typeof input === "number" ? parsedBy(parseEpoch)(input, at) : err(`${at} is not a number`);

/** An Ed25519 public key in hex. */
export const publicKeyHex = textLike(/^[0-9a-f]{64}$/, "64 hexadecimal digits");
