import {
  err,
  fieldsOf,
  listOf,
  nullable,
  ok,
  parsedBy,
  parsePeerId,
  type Reader,
  textLike,
  trueOrFalse,
} from "@quorate/core";
import { CHUNK_NAME, SIGNATURES_MAX } from "../storage/snapshot-format.ts";

const name = textLike(CHUNK_NAME, "a chunk's name");
const signature = fieldsOf({
  from: parsedBy(parsePeerId),
  signature: textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature"),
});
const snapshot = fieldsOf({
  root: name,
  block: textLike(/^[A-Za-z0-9+/]{43}=$/, "a hash"),
  signatures: listOf(signature, SIGNATURES_MAX),
});
/** Accepts any string: the link limits its length, and the chunk's hash verifies its content. */
const base64: Reader<string> = (input, at) =>
  typeof input === "string" ? ok(input) : err(`${at} is not a text`);

export const SNAPSHOT_NOTES = {
  snapshots: fieldsOf({
    /** The sender's two most recent snapshots. A full offer adds its newest certified one. */
    snapshots: listOf(snapshot, 3),
    /** Whether the sender needs full offers, with every known signature. */
    wantsFull: trueOrFalse,
  }),
  getChunk: fieldsOf({ name }),
  /** The reply to `getChunk`: the chunk's compressed bytes, or null if the sender lacks them. */
  chunk: fieldsOf({ name, data: nullable(base64) }),
};
