import { z } from "zod";
import { flag, type Json, text, time, value, whole } from "../fields.ts";
import { questionName } from "../questions/question.ts";

/** The most bytes of a document, or of a list's file. It is core's `LIST_LIMITS.bytesMax`. */
export const DOCUMENT_BYTES_MAX = 128 * 2 ** 20;

export const hashAlgorithm = z.enum(["sha256", "keccak256"], "must be sha256 or keccak256");
const hash = text.regex(/^0x[0-9a-f]{64}$/);
const types = z.array(text).describe("The Solidity type of each column. The first is the key's.");
const row = z
  .array(text)
  .describe("A row's cells: integers in decimal, addresses and bytes in lower-case hexadecimal.");

const identity = {
  value,
  valueHex: hash.describe(
    "The value as Solidity's `bytes32`: a document's hash, or a list's root.",
  ),
};
const form = {
  kind: z.enum(["document", "list"]),
  algorithm: hashAlgorithm.nullable().describe("Null for a list."),
  types: types.nullable(),
};

export const documentView = z.object({
  name: questionName,
  ...identity,
  ...form,
  bytes: whole.describe("The size as the node serves it. For a list, that of its canonical form."),
  rows: whole.nullable().describe("Null unless it is a list."),
  totals: z
    .array(text.nullable())
    .nullable()
    .describe("A list's sum for each column, in decimal. Null for the key and for non-integers."),
});
/** A document or a list that a node has verified against its value. */
export type DocumentView = Json<typeof documentView>;

export const storedDocument = documentView.extend({
  missing: text
    .nullable()
    .describe("Why the node has not kept the file, or null if it has. The value is valid anyway."),
});
/** A document that a backend has sent to its node. */
export type StoredDocument = Json<typeof storedDocument>;

export const provenRow = z.object({
  name: questionName,
  ...identity,
  types,
  row,
  proof: z.array(hash).describe("For OpenZeppelin's `MerkleProof`."),
});
/** One row of a result's list, with its Merkle proof. */
export type ProvenRow = Json<typeof provenRow>;

const listDifference = z.object({
  kind: z.literal("list"),
  counts: z
    .object({ changed: whole, onlyHere: whole, onlyThere: whole })
    .nullable()
    .describe("The differing rows on all pages. Null except on the first page."),
  rows: z
    .array(z.object({ key: text, here: row.nullable(), there: row.nullable() }))
    .describe("In the order of their keys. `here` is this trustee's row."),
});

const textDifference = z.object({
  kind: z.literal("text"),
  lineEndsDiffer: flag,
  byteOrderMarkDiffers: flag,
  lines: z
    .array(
      z.object({
        side: z.enum(["here", "there"]),
        line: whole,
        column: whole,
        text: text.describe("At most 200 characters from `column`. Escape them before display."),
      }),
    )
    .describe("If the first page has none, only line ends or a byte order mark differ."),
  isTruncated: flag.describe("Too many lines differ, so the pages do not list them all."),
});

const binaryDifference = z.object({ kind: z.literal("binary"), firstDifferenceAt: whole });

export const documentComparison = z.object({
  ...identity,
  trustees: z.array(text).describe("The trustees that have this value."),
  isResult: flag,
  document: documentView.nullable(),
  difference: z.union([listDifference, textDifference, binaryDifference]).nullable(),
  failure: text.nullable().describe("Why `document` and `difference` are null."),
  next: text.nullable().describe("With `value`, the `after` of the next page. Null on the last."),
});
/** How another value's document differs from this trustee's. */
export type DocumentComparison = Json<typeof documentComparison>;

export const documentDiff = z.object({
  here: documentView.describe("This trustee's document."),
  others: z.array(documentComparison).describe("One for each other value. Empty if none is known."),
});
export type DocumentDiff = Json<typeof documentDiff>;

export const documentPage = z.object({
  documents: z
    .array(
      z.object({
        name: questionName,
        ...identity,
        ...form,
        role: z
          .enum(["given", "result", "compared"])
          .describe("given: by this trustee. compared: another trustee's, and temporary."),
        bytes: whole.nullable().describe("Null if the file is missing."),
        storedAt: time,
      }),
    )
    .describe("In the order of the questions' names."),
  usedBytes: whole,
  bytesMax: whole.describe("The setting documents.bytesMax."),
  next: text.nullable().describe("The `after` of the next page. Null on the last one."),
});
export type DocumentPage = Json<typeof documentPage>;
