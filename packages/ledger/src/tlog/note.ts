import {
  assert,
  bytesToHex,
  concatBytes,
  err,
  fromBase64,
  ok,
  type Result,
  sha256,
  toBase64,
  u64,
  utf8,
  type Verify,
} from "@quorate/core";

/**
 * The signature type byte of each kind of key. A log's key signs only the note's text, and a
 * cosigner's key signs a timestamp and the text.
 */
const TYPE_BYTES = { log: 0x01, cosigner: 0x04 } as const;
const KEY_BYTES = 32;
const ID_BYTES = 4;
const TIME_BYTES = 8;
/** Maximum signatures on one note: twice the maximum number of trustees. */
const SIGNATURES_MAX = 200;
/**
 * Maximum length of a note's text. Each signature check hashes the whole text, so this limit and
 * `SIGNATURES_MAX` bound the cost of verifying a note.
 */
const TEXT_LENGTH_MAX = 65_536;

const NAME = /^(?:(?![\p{White_Space}\p{Cs}+])[!-\u{10ffff}])+$/u;
/**
 * Characters that a note must not contain: control characters below U+0020 other than newline, and
 * lone surrogates, which UTF-8 can't encode.
 */
const FORBIDDEN = /[^\n -\u{d7ff}\u{e000}-\u{10ffff}]/u;

/** An Ed25519 public key with its name and its role (log or cosigner). @see c2sp.org/signed-note */
export interface NoteKey {
  readonly type: keyof typeof TYPE_BYTES;
  readonly name: string;
  readonly publicKey: Uint8Array;
}

export interface NoteSignature {
  readonly name: string;
  /**
   * The 4-byte key id, followed by the signature. A cosignature has an 8-byte timestamp between the
   * two.
   */
  readonly bytes: Uint8Array;
}

/**
 * A signed note: a text that ends with a newline, and its signatures. `parseNote` does not verify
 * them.
 */
export interface Note {
  readonly text: string;
  readonly signatures: readonly NoteSignature[];
}

/** Returns the Ed25519 signature of a message. */
export type Sign = (message: Uint8Array) => Uint8Array;

const typedKey = ({ type, publicKey }: NoteKey): Uint8Array =>
  concatBytes(Uint8Array.of(TYPE_BYTES[type]), publicKey);

function idOf(key: NoteKey): Uint8Array {
  assert(NAME.test(key.name), "a key's name has no space and no plus");
  assert(key.publicKey.length === KEY_BYTES, "a public key has 32 bytes");
  return sha256(concatBytes(utf8(`${key.name}\n`), typedKey(key))).subarray(0, ID_BYTES);
}

/** Formats a public key as a signed-note verifier key (vkey): `NAME+ID+BASE64`. */
export function formatKey(key: NoteKey): string {
  return `${key.name}+${bytesToHex(idOf(key))}+${toBase64(typedKey(key))}`;
}

export function parseKey(text: string): Result<NoteKey, string> {
  const [, name = "", encoded = ""] = /^([^+]*)\+[^+]*\+(.*)$/.exec(text) ?? [];
  const bytes = fromBase64(encoded);
  if (!NAME.test(name) || bytes === null) return err("a key must be NAME+ID+BASE64");
  const type = (["log", "cosigner"] as const).find((use) => TYPE_BYTES[use] === bytes[0]);
  if (type === undefined || bytes.length !== 1 + KEY_BYTES)
    return err(`the key of ${name} must be an Ed25519 key of type 0x01 or 0x04`);
  const key = { type, name, publicKey: bytes.subarray(1) };
  return formatKey(key) === text ? ok(key) : err(`the id does not match the key of ${name}`);
}

function assertText(text: string): void {
  assert(text.length <= TEXT_LENGTH_MAX, "a note's text is short");
  assert(text.endsWith("\n"), "a note's text ends with a newline");
  assert(!FORBIDDEN.test(text), "a note has no control characters");
}

/**
 * Signs a note with a log's key. The text is signed without a domain prefix, so never use this key
 * for anything else.
 */
export function signNote(text: string, key: NoteKey, sign: Sign): NoteSignature {
  assertText(text);
  assert(key.type === "log", "only a log's key signs free text");
  return { name: key.name, bytes: concatBytes(idOf(key), sign(utf8(text))) };
}

const cosigned = (text: string, timeSeconds: bigint): Uint8Array =>
  utf8(`cosignature/v1\ntime ${timeSeconds}\n${text}`);

/**
 * Cosigns a checkpoint, which attests that it extends every checkpoint of the same log that this
 * key has cosigned. The caller must first verify that, and store the checkpoint.
 * @param timeSeconds Unix time
 * @see c2sp.org/tlog-cosignature
 */
export function cosignNote(
  text: string,
  key: NoteKey,
  sign: Sign,
  timeSeconds: number,
): NoteSignature {
  assertText(text);
  assert(key.type === "cosigner", "only a cosigner's key cosigns");
  assert(Number.isSafeInteger(timeSeconds), "the time is in whole seconds");
  const time = BigInt(timeSeconds);
  return { name: key.name, bytes: concatBytes(idOf(key), u64(time), sign(cosigned(text, time))) };
}

export function formatNote({ text, signatures }: Note): string {
  assertText(text);
  assert(signatures.length > 0, "a note has a signature");
  const lines = signatures.map(({ name, bytes }) => `— ${name} ${toBase64(bytes)}\n`);
  return `${text}\n${lines.join("")}`;
}

/**
 * Parses a signed note without verifying it. Decode its bytes strictly first, with `new
 * TextDecoder("utf-8", { fatal: true, ignoreBOM: true })`.
 */
export function parseNote(note: string): Result<Note, string> {
  if (FORBIDDEN.test(note)) return err("the note holds a control character");
  const split = note.lastIndexOf("\n\n");
  if (split >= TEXT_LENGTH_MAX) return err(`the text has more than ${TEXT_LENGTH_MAX} characters`);
  const lines = note.slice(split + 2).split("\n", SIGNATURES_MAX + 2);
  if (lines.length > SIGNATURES_MAX + 1)
    return err(`the note has more than ${SIGNATURES_MAX} signatures`);
  if (split < 0 || lines.pop() !== "" || lines.length === 0)
    return err("a note must be a text, an empty line and signatures, and end with a newline");
  const signatures: NoteSignature[] = [];
  for (const line of lines) {
    const [, name = "", encoded = ""] = /^— ([^ ]*) (.*)$/.exec(line) ?? [];
    const bytes = fromBase64(encoded);
    if (!NAME.test(name) || bytes === null || bytes.length <= ID_BYTES)
      return err(`signature ${signatures.length + 1} must be "— NAME BASE64"`);
    signatures.push({ name, bytes });
  }
  return ok({ text: note.slice(0, split + 1), signatures });
}

/** A key whose signature on a note has been verified. */
export interface Signer {
  readonly key: NoteKey;
  /** The timestamp in a cosignature, in Unix seconds. Null for a log's own signature. */
  readonly timeSeconds: bigint | null;
}

/**
 * Returns the given keys that have signed the note, without duplicates. Signatures by other keys
 * are ignored, but an invalid signature by a given key rejects the whole note. The list may be
 * empty, so check that it has the signers you need before trusting the text.
 */
export function signersOf(
  { text, signatures }: Note,
  keys: readonly NoteKey[],
  verify: Verify,
): Result<readonly Signer[], string> {
  const labelOf = (name: string, bytes: Uint8Array): string =>
    `${name}+${bytesToHex(bytes.subarray(0, ID_BYTES))}`;
  const known = new Map(keys.map((key) => [labelOf(key.name, idOf(key)), key]));
  const signers = new Map<NoteKey, Signer>();
  for (const { name, bytes } of signatures) {
    const key = known.get(labelOf(name, bytes));
    if (key === undefined) continue;
    const signer = verifySignature(text, key, bytes.subarray(ID_BYTES), verify);
    if (signer === null) return err(`the signature of ${name} is wrong`);
    signers.set(key, signer);
  }
  return ok([...signers.values()]);
}

function verifySignature(
  text: string,
  key: NoteKey,
  bytes: Uint8Array,
  verify: Verify,
): Signer | null {
  if (key.type === "log")
    return verify(key.publicKey, utf8(text), bytes) ? { key, timeSeconds: null } : null;
  if (bytes.length < TIME_BYTES) return null;
  const timeSeconds = new DataView(bytes.buffer, bytes.byteOffset).getBigInt64(0);
  const signature = bytes.subarray(TIME_BYTES);
  const isGood = timeSeconds >= 0n && verify(key.publicKey, cosigned(text, timeSeconds), signature);
  return isGood ? { key, timeSeconds } : null;
}
