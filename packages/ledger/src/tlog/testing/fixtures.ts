import { createHash, createPrivateKey, createPublicKey, sign, verify } from "node:crypto";
import { utf8, type Verify } from "@quorate/core";
import type { NoteKey, Sign } from "../note.ts";
import { headOf } from "../tree.ts";
import { appendEntries, EMPTY_TAIL } from "../writer.ts";

const PKCS8 = Buffer.from("302e020100300506032b657004220420", "hex");
const SPKI = Buffer.from("302a300506032b6570032100", "hex");

/** The same seed gives the same key pair. */
export function keyOf(type: NoteKey["type"], name: string, seed = name): [NoteKey, Sign] {
  const der = Buffer.concat([PKCS8, createHash("sha256").update(seed).digest()]);
  const secret = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
  const spki = createPublicKey(secret).export({ format: "der", type: "spki" });
  const publicKey = new Uint8Array(spki.subarray(SPKI.length));
  return [{ type, name, publicKey }, (message) => sign(null, message, secret)];
}

export const verifyByNode: Verify = (publicKey, message, signature) =>
  verify(
    null,
    message,
    { key: Buffer.concat([SPKI, publicKey]), format: "der", type: "spki" },
    signature,
  );

export const entriesOf = (size: number): Uint8Array[] =>
  Array.from({ length: size }, (_, i) => utf8(`entry ${i}`));

/** A log that was written in one go. */
export function logOf(entries: readonly Uint8Array[]) {
  const { tail, files } = appendEntries(EMPTY_TAIL, entries);
  return { tail, files: new Map(files), head: headOf(tail.frontier) };
}

/** A copy with the lowest bit of one byte changed. */
export const flipped = (bytes: Uint8Array, at: number): Uint8Array =>
  bytes.map((byte, i) => (i === at ? byte ^ 1 : byte));
