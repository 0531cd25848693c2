// What trustees ask each other about documents. A request is JSON.
//
//   {"ask":"form","name":…,"value":…}            the form as text, or nothing
//   {"ask":"chunk","value":…,"form":…,"index":…}  the document's size in four bytes, big-endian, and
//                                                 then the chunk; or nothing if the peer lacks it

import {
  chosenBy,
  isRecord,
  LIST_LIMITS,
  objectOf,
  parsedBy,
  parseJson,
  parseQuestionName,
  parseWideValue,
  type QuestionName,
  type Reader,
  textLike,
  utf8,
  type Value,
  wholeNumber,
  wordOf,
} from "@quorate/core";
import {
  CHUNK_BYTES,
  type DocumentForm,
  type DocumentKey,
  type DocumentStore,
} from "@quorate/platform/journals";
import { parseForm } from "../form.ts";

type Request =
  | { ask: "form"; name: QuestionName; value: Value }
  | { ask: "chunk"; value: Value; form: string; index: number };

const value = parsedBy(parseWideValue);
const readFormRequest = objectOf({
  ask: wordOf(["form"]),
  name: parsedBy(parseQuestionName),
  value,
});
const readChunkRequest = objectOf({
  ask: wordOf(["chunk"]),
  value,
  form: textLike(/^.+$/, "a form"),
  index: wholeNumber,
});
const readRequest: Reader<Request> = chosenBy<Request>((input) =>
  isRecord(input) && input["ask"] === "form" ? readFormRequest : readChunkRequest,
);

const NOTHING = new Uint8Array(0);
const SIZE_BYTES = 4;
const textOf = (data: Uint8Array): string => new TextDecoder().decode(data);

export const formRequest = (name: QuestionName, wanted: Value): Uint8Array =>
  utf8(JSON.stringify({ ask: "form", name, value: wanted.toString() }));

export const chunkRequest = (key: DocumentKey, index: number): Uint8Array =>
  utf8(JSON.stringify({ ask: "chunk", value: key.value.toString(), form: key.form, index }));

export const formIn = (answer: Uint8Array): DocumentForm | null => parseForm(textOf(answer));

/** Reads the answer to a `chunkRequest`. */
export function chunkIn(
  answer: Uint8Array,
  index: number,
): { readonly bytes: number; readonly chunk: Uint8Array } | "lacking" | "oversized" | "malformed" {
  if (answer.length === 0) return "lacking";
  if (answer.length <= SIZE_BYTES) return "malformed";
  const bytes = new DataView(answer.buffer, answer.byteOffset).getUint32(0);
  if (bytes > LIST_LIMITS.bytesMax) return "oversized";
  const chunk = answer.subarray(SIZE_BYTES);
  const isWhole = chunk.length === Math.min(CHUNK_BYTES, bytes - index * CHUNK_BYTES);
  return isWhole ? { bytes, chunk } : "malformed";
}

/** Answers an unbanned trustee. A chunk is verified before it is sent. */
export async function answerPeer(store: DocumentStore, data: Uint8Array): Promise<Uint8Array> {
  const read = parseJson(textOf(data), "the request", readRequest);
  if (!read.ok) return NOTHING;
  const request = read.value;
  if (request.ask === "form") {
    // For a compared document, this node has only tried its own form on another trustee's value.
    const use = store.useOf(request.name, request.value);
    return use === null || use.role === "compared" ? NOTHING : utf8(use.form);
  }
  const form = parseForm(request.form);
  const document = form && store.get({ value: request.value, form });
  if (document === null || request.index >= document.content.chunks.length) return NOTHING;
  const chunk = await store.readChunk(document, request.index);
  if (chunk === null) return NOTHING;
  const size = Buffer.alloc(SIZE_BYTES);
  size.writeUInt32BE(document.content.bytes);
  return Buffer.concat([size, chunk]);
}
