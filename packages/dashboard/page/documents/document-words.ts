// Describes documents, lists and their differences in plain words.

import type { DocumentView } from "@quorate/api";

export const counted = (count: number, noun: string): string =>
  `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;

export const describeSize = ({ rows, bytes }: DocumentView): string =>
  rows === null ? counted(bytes, "byte") : counted(rows, "row");

/** Spells out the characters that are invisible or reorder text, so that two lines never look alike. */
export const visible = (text: string): string =>
  text.replaceAll(
    /(?! )[\p{C}\p{Z}]| (?= *$)/gu,
    (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`,
  );

/** How much a total exceeds this trustee's, with its sign. */
export function excessOf(total: string, own: string): string {
  const excess = BigInt(total) - BigInt(own);
  return excess > 0n ? `+${excess}` : `${excess}`;
}

/** The words of `quorate ask` that give a file of this kind. */
export function inputOf({ kind, algorithm, types }: DocumentView): string {
  if (kind === "document")
    return algorithm === "sha256" ? "--document FILE" : `--document FILE --algorithm ${algorithm}`;
  return types?.join() === "address,uint256"
    ? "--list FILE"
    : `--list FILE --types ${types?.join()}`;
}
