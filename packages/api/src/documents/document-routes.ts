import { z } from "zod";
import { cursor, flag, type Json, limit, text, votedValue, WAIT_MS_MAX, whole } from "../fields.ts";
import { questionName } from "../questions/question.ts";
import { type Api, OCTET_STREAM } from "../route.ts";
import {
  DOCUMENT_BYTES_MAX,
  documentDiff,
  documentPage,
  documentView,
  hashAlgorithm,
  provenRow,
  storedDocument,
} from "./document.ts";

const uploadId = text
  .regex(/^[A-Za-z0-9-]{16,64}$/, "must be 16 to 64 of A-Z a-z 0-9 -, such as a UUID")
  .describe("A random id that the caller chooses for one file.");
const bytes = z.unknown().meta({ type: "string", contentMediaType: OCTET_STREAM });
const words = z.array(text.max(100), "must be a list of strings").max(100);

const upload = {
  upload: uploadId,
  bytes: z
    .int("must be the file's size")
    .min(0, "must be the file's size")
    .describe("The file's size, so that an incomplete upload gets no value."),
};

const documentRequest = z.discriminatedUnion(
  "kind",
  [
    z.strictObject({
      ...upload,
      kind: z.literal("document"),
      algorithm: hashAlgorithm.optional().describe("By default, sha256."),
    }),
    z.strictObject({
      ...upload,
      kind: z.literal("list"),
      types: words.optional().describe("Static Solidity types. By default, address and uint256."),
      columns: words.optional().describe("The columns to take, by their names in the header."),
      decimals: z
        .union([whole, z.array(whole).max(100)], "must be a whole number, or a list of them")
        .optional()
        .describe(
          "Converts amounts such as 1.5 to base units, exactly. One number for each column of integers after the key.",
        ),
      asWritten: flag.optional().describe("As the command line's `--as-written`."),
      isPipe: flag.optional().describe("Refuses a last line without its end, as cut off."),
    }),
  ],
  "must be document or list",
);

export type DocumentRequest = Json<typeof documentRequest>;

const waitMs = limit(50_000, WAIT_MS_MAX).describe(
  "How long to wait for long work. After that the answer is DOCUMENT_PENDING, and the work goes on.",
);
const DOCUMENT = {
  path: "/v1/questions/:name/document",
  params: z.object({ name: questionName }),
  query: z.object({ waitMs }),
} as const;
const WORK_REFUSALS = ["DOCUMENT_PENDING", "DOCUMENTS_UNAVAILABLE"] as const;
const READ_REFUSALS = ["RESULT_UNKNOWN", "DOCUMENT_MISSING", ...WORK_REFUSALS] as const;

/** The routes of a node for the documents and lists behind its questions' values. */
export const DOCUMENT_ROUTES = {
  upload: {
    method: "PUT",
    access: "vote",
    path: "/v1/uploads/:upload",
    summary: "Send a file, or a part of it, for a question's document",
    description:
      "A request must arrive within 10 s, so send a large file in parts, in order. Repeating a part is safe. The node drops an upload that is unused for ten minutes, and when it restarts.",
    params: z.object({ upload: uploadId }),
    query: z.object({
      offset: z
        .preprocess(
          (input) => (/^(0|[1-9][0-9]*)$/.test(String(input)) ? Number(input) : input),
          z.int("must be a whole number").min(0),
        )
        .default(0)
        .describe("Where this part begins in the file."),
    }),
    body: bytes,
    bodyMediaType: OCTET_STREAM,
    bodyBytesMax: DOCUMENT_BYTES_MAX,
    answer: z.object({ bytes: whole.describe("The size of the upload so far.") }),
    refusals: ["UPLOAD_INCOMPLETE", "DOCUMENT_TOO_LARGE", "DOCUMENTS_UNAVAILABLE"],
  },
  storeDocument: {
    ...DOCUMENT,
    method: "PUT",
    access: "vote",
    summary: "Store an upload as a question's document or list, and compute its value",
    description:
      "This gives no value: pass the answer's `value` to PUT /v1/questions/{name}. Every unbanned trustee can fetch the file. A list is CSV or JSON Lines. The answer ends the upload.",
    body: documentRequest,
    answer: storedDocument,
    refusals: ["UPLOAD_INCOMPLETE", "DOCUMENT_INVALID", ...WORK_REFUSALS],
  },
  document: {
    ...DOCUMENT,
    method: "GET",
    access: "read",
    summary: "What a result's document is",
    description: "The node verifies its copy, and fetches a missing or damaged one from a peer.",
    costly: true,
    answer: documentView,
    refusals: READ_REFUSALS,
  },
  documentFile: {
    ...DOCUMENT,
    method: "GET",
    access: "read",
    path: "/v1/questions/:name/document/file",
    summary: "A result's document, or its list in the canonical form, as a download",
    costly: true,
    answer: bytes,
    mediaType: OCTET_STREAM,
    refusals: READ_REFUSALS,
  },
  row: {
    ...DOCUMENT,
    method: "GET",
    access: "read",
    path: "/v1/questions/:name/rows/:key",
    summary: "One row of a result's list, with its Merkle proof",
    params: z.object({
      name: questionName,
      key: text.describe("The row's first cell, such as an address."),
    }),
    answer: provenRow,
    refusals: ["ROW_UNKNOWN", "NOT_A_LIST", ...READ_REFUSALS],
  },
  diff: {
    ...DOCUMENT,
    method: "GET",
    access: "read",
    path: "/v1/questions/:name/diff",
    summary: "The rows or lines in which the other values' documents differ from this trustee's",
    costly: true,
    query: z.object({
      value: votedValue.optional().describe("Compares only with this value. `after` needs it."),
      after: cursor(/^(-?[0-9]{1,78}|0x[0-9a-f]{1,64}|true|false)$/),
      limit: limit(100, 10_000),
      waitMs,
    }),
    answer: documentDiff,
    refusals: ["QUESTION_UNKNOWN", "DOCUMENT_MISSING", ...WORK_REFUSALS],
  },
  documents: {
    method: "GET",
    access: "read",
    path: "/v1/documents",
    summary: "The documents that this node stores, and its quota",
    costly: true,
    query: z.object({
      after: cursor(/^[A-Za-z0-9][A-Za-z0-9._:-]{0,124}@0x[0-9a-f]{64}$/),
      limit: limit(100, 1_000),
    }),
    answer: documentPage,
    refusals: ["DOCUMENTS_UNAVAILABLE"],
  },
  deleteDocuments: {
    path: DOCUMENT.path,
    params: DOCUMENT.params,
    method: "DELETE",
    access: "vote",
    summary: "Delete this node's documents of a question",
    description:
      "Idempotent. The value and the result stay. A later read fetches the result's document from a peer, if one still has it.",
    costly: true,
    answer: z.object({ deleted: whole }),
    refusals: ["DOCUMENTS_UNAVAILABLE"],
  },
} as const satisfies Api["routes"];
