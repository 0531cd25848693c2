import {
  err,
  type FramePart,
  fieldsOf,
  fieldsOfPart,
  isRecord,
  LIMITS,
  listOf,
  ok,
  type Reader,
  readPart,
  wholeNumber,
} from "@quorate/core";
import { CONFIRMED_MAX, type Confirmation, readConfirmation } from "./signed-reports.ts";

// Under rules version 3 a block lists each id and value once, and its entries refer to them by
// position. Otherwise fifty trustees' votes on 200 hashes would take 1.3 MB. An unused or repeated
// entry makes a payload longer than its own encoding, and so invalid.

/** A table whose entries are validated when they are used. A block's length bounds its size. */
export type Table = readonly unknown[];
export const readTable: Reader<Table> = (input, at) =>
  Array.isArray(input) ? ok(input) : err(`${at} is not a list`);

/** The JSON of a block's votes, and of the pairs of id and value that it refers to. */
export function tabulateParts(all: readonly FramePart[]): { pairs: Table; parts: object[] } {
  const pairs: (readonly [string, string | undefined])[] = [];
  const positions = new Map<string, Map<string | undefined, number>>();
  const positionOf = (txId: string, value: string | undefined): number =>
    positions
      .getOrInsertComputed(txId, () => new Map())
      .getOrInsertComputed(value, () => pairs.push([txId, value]) - 1);
  const parts = all.map((part) => {
    const { txIds, values, issuedAtMs, indexes, ...rest } = fieldsOfPart(part);
    const [firstMs] = issuedAtMs;
    return {
      ...rest,
      pairs: txIds.map((txId, i) => positionOf(txId, values[i])),
      // A node gives all votes of a frame one time, and a block mostly has the whole frame.
      issuedAtMs: issuedAtMs.every((ms) => ms === firstMs) ? firstMs : issuedAtMs,
      indexes: indexes.length === rest.size ? undefined : indexes,
    };
  });
  return { pairs, parts };
}

const readPairPositions = fieldsOf({ pairs: listOf(wholeNumber, LIMITS.votesPerFrameMax) });

/** Reads a part that `tabulateParts` has written. */
export function partIn(table: Table): typeof readPart {
  return (input, at) => {
    const read = readPairPositions(input, at);
    if (!read.ok || !isRecord(input)) return err(`${at} does not list its votes`);
    const pairs = read.value.pairs.map((position) => table[position]);
    if (!pairs.every((pair) => Array.isArray(pair))) return err(`${at} names an unknown pair`);
    const { issuedAtMs, indexes = pairs.map((_, index) => index) } = input;
    const columns = {
      txIds: pairs.map((pair) => pair[0]),
      values: pairs.map((pair) => pair[1]),
      issuedAtMs: Array.isArray(issuedAtMs) ? issuedAtMs : pairs.map(() => issuedAtMs),
      indexes,
    };
    return readPart({ ...input, ...columns }, at);
  };
}

/** The JSON of a block's confirmations, and of the ids that it refers to. */
export function tabulateConfirmations(all: readonly Confirmation[]): {
  recorded: Table;
  confirmations: object[];
} {
  const positions = new Map<string, number>();
  const confirmations = all.map(({ signer, confirmed, deliveries, signature }) => ({
    signer,
    confirmed: confirmed.map((txId) => positions.getOrInsert(txId, positions.size)),
    deliveries,
    signature,
  }));
  return { recorded: [...positions.keys()], confirmations };
}

const readIdPositions = fieldsOf({ confirmed: listOf(wholeNumber, CONFIRMED_MAX) });

/** Reads a confirmation that `tabulateConfirmations` has written. */
export function confirmationIn(table: Table): Reader<Confirmation> {
  return (input, at) => {
    const read = readIdPositions(input, at);
    if (!read.ok || !isRecord(input)) return err(`${at} does not list its ids`);
    const confirmed = read.value.confirmed.map((position) => table[position]);
    return readConfirmation({ ...input, confirmed }, at);
  };
}
