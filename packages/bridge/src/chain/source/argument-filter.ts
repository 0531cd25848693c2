import { err, ok, type Result } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { encodeAbiParameters, isAddress, keccak256, stringToHex } from "viem";
import { parseEvent } from "./event-topic.ts";

type Value = string | number | boolean;

/** `source.where`: the values that an event log's indexed arguments must have. */
export interface ArgumentFilter {
  /**
   * For each topic from a log's second on: the accepted values, sorted, or null for any. Equivalent
   * filters have equal `topics`.
   */
  readonly topics: readonly (readonly Hex[] | null)[];
  /**
   * A readable form, such as `to=0xab…|0xcd… id=7`. It does not depend on the order or spelling of
   * the configured values.
   */
  readonly text: string;
}

/** An argument's value as canonical text, and as a log's topic. */
interface Argument {
  readonly text: string;
  readonly topic: Hex;
}

/**
 * Whether an event log passes the filter. Without a filter, every log does. Number a transaction's
 * logs before filtering them, because a log's key depends on its position.
 */
export function isKept(
  log: { readonly topics: readonly Hex[] },
  filter: ArgumentFilter | undefined,
): boolean {
  return (filter?.topics ?? []).every(
    (kept, at) => kept === null || kept.some((topic) => topic === log.topics[at + 1]),
  );
}

/** Parses `source.where` for an event. The error is a sentence that names the setting. */
export function argumentFilterOf(
  signature: string,
  where: Readonly<Record<string, Value | readonly Value[]>>,
): Result<ArgumentFilter, string> {
  const event = parseEvent(signature);
  if (!event.ok) return err(`source.event ${event.error}`);
  const { inputs } = event.value;
  const indexed = inputs.filter((input) => input.indexed === true);
  const names = indexed.flatMap(({ name }) => name || []);
  const given = new Map(Object.entries(where));
  const stranger = given.keys().find((name) => !names.includes(name));
  if (stranger !== undefined) {
    const fault = inputs.some(({ name }) => name === stranger)
      ? "is not indexed"
      : "is not an argument";
    const choice =
      names.length > 0
        ? `Its indexed arguments are: ${names.join(", ")}`
        : "It names no indexed argument: write it as the contract declares it";
    return err(`source.where.${stranger} ${fault} in source.event. ${choice}`);
  }
  const topics: (readonly Hex[] | null)[] = [];
  const texts: string[] = [];
  for (const { name = "", type } of indexed) {
    const kept = new Map<Hex, string>();
    for (const value of [given.get(name) ?? []].flat()) {
      const argument = argumentOf(type, value);
      if (!argument.ok) return err(`source.where.${name} must be ${argument.error}`);
      kept.set(argument.value.topic, argument.value.text);
    }
    const sorted = [...kept.keys()].sort();
    topics.push(sorted.length > 0 ? sorted : null);
    if (sorted.length > 0) texts.push(`${name}=${sorted.map((one) => kept.get(one)).join("|")}`);
  }
  // Remove trailing wildcards, because some clients drop a log that has fewer topics than the
  // filter.
  while (topics.at(-1) === null) topics.pop();
  return ok({ topics, text: texts.join(" ") });
}

/** Encodes a filter value as a topic. The error describes the values that the type accepts. */
function argumentOf(type: string, value: Value): Result<Argument, string> {
  const text = String(value);
  const encoded = (spelt: string, typed: unknown): Result<Argument, string> =>
    ok({ text: spelt, topic: encodeAbiParameters([{ type }], [typed]) });
  if (type === "string")
    return ok({ text: JSON.stringify(text), topic: keccak256(stringToHex(text)) });
  if (type === "bool")
    return text === "true" || text === "false"
      ? encoded(text, text === "true")
      : err("true or false");
  if (/^u?int\d+$/.test(type)) {
    const number = integerOf(type, value);
    if (number !== null) return encoded(String(number), number);
    return err(`a whole number that fits ${type}. Write a large one in quotes`);
  }
  const hex: Hex | null = /^0x([0-9a-fA-F]{2})*$/.test(text)
    ? `0x${text.slice(2).toLowerCase()}`
    : null;
  if (type === "address")
    return hex !== null && isAddress(text)
      ? encoded(hex, hex)
      : err("an address, with a correct checksum or in lower case");
  if (type === "bytes")
    return hex === null
      ? err("0x and whole bytes in hexadecimal")
      : ok({ text: hex, topic: keccak256(hex) });
  const size = /^bytes(\d+)$/.exec(type)?.[1];
  if (size !== undefined)
    return hex?.length === 2 + 2 * Number(size)
      ? encoded(hex, hex)
      : err(`0x and ${size} bytes in hexadecimal`);
  return hex?.length === 66
    ? ok({ text: hex, topic: hex })
    : err(
        `the argument's hash (0x and 32 bytes), as in the log's topic, because a log has only the hash of a ${type}`,
      );
}

function integerOf(type: string, value: Value): bigint | null {
  // A JSON number beyond the safe range has already been rounded, so refuse it.
  const isExact = typeof value === "string" || Number.isSafeInteger(value);
  if (!isExact || !/^(-?\d+|0x[0-9a-fA-F]+)$/.test(String(value))) return null;
  const number = BigInt(value);
  const bits = Number(type.replace(/^u?int/, ""));
  const fitted = type.startsWith("u") ? BigInt.asUintN(bits, number) : BigInt.asIntN(bits, number);
  return fitted === number ? number : null;
}
