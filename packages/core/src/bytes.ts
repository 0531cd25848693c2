import { blake3 } from "@noble/hashes/blake3.js";
import { sha256 as plainSha256 } from "@noble/hashes/sha2.js";
import { keccak_256 } from "@noble/hashes/sha3.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { createBLAKE3, createKeccak, createSHA256, type IHasher } from "hash-wasm";
import { assert } from "./result.ts";

export { bytesToHex, concatBytes, hexToBytes };
/** UTF-8 bytes of a text. */
export const utf8 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "utf8"));

type Hash = (...parts: readonly Uint8Array[]) => Uint8Array;

/**
 * A reused buffer in which short inputs are joined for hashing. Taking a view of a small typed
 * array would move it off the heap, which costs more than hashing it.
 */
const joined = new Uint8Array(1_024);
const joinedByLength: Uint8Array[] = [];
/** V8 keeps a typed array of up to this size on the heap. */
const ON_HEAP_BYTES_MAX = 64;

function copyAt(at: number, part: Uint8Array): number {
  joined.set(part, at);
  return at + part.length;
}

const compilations: Promise<unknown>[] = [];

/**
 * Returns a hash function that uses WebAssembly, which is several times faster. Its compilation is
 * asynchronous, so `plain` computes the constants that modules hash while they load.
 */
function fastest(compiling: Promise<IHasher>, plain: (bytes: Uint8Array) => Uint8Array): Hash {
  let wasm: IHasher | null = null;
  const compilation = compiling.then((hasher) => (wasm = hasher));
  // `hashesCompiled` reports a failure. Until then it must not count as unhandled.
  compilation.catch(() => {});
  compilations.push(compilation);
  return (...parts) => {
    if (wasm === null) return plain(concatBytes(...parts));
    wasm.init();
    let length = 0;
    for (const part of parts) length += part.length;
    const needsNoCopy = parts.length === 1 && length > ON_HEAP_BYTES_MAX;
    if (needsNoCopy || length > joined.length) for (const part of parts) wasm.update(part);
    else {
      parts.reduce(copyAt, 0);
      wasm.update((joinedByLength[length] ??= joined.subarray(0, length)));
    }
    return wasm.digest("binary");
  };
}

/** BLAKE3-256 of the concatenated parts. */
export const hash: Hash = fastest(createBLAKE3(), blake3);
/** Keccak-256, the EVM's hash, of the concatenated parts. */
export const keccak256: Hash = fastest(createKeccak(256), keccak_256);

const sha256Of: Hash = fastest(createSHA256(), plainSha256);
/** SHA-256 of the concatenated parts. */
export const sha256: Hash = (...parts) => sha256Of(...parts);

/**
 * Resolves once every hash function's WebAssembly has compiled. Await it at start-up: synchronous
 * SQLite reads block the event loop, so the process would otherwise hash all its files in slow
 * JavaScript.
 * @throws if WebAssembly does not run in this process
 */
export async function hashesCompiled(): Promise<void> {
  try {
    await Promise.all(compilations);
  } catch (cause) {
    throw new Error(
      "WebAssembly, which computes the hashes, does not run: start Node.js without --jitless, and without a limit on its address space (ulimit -v, LimitAS)",
      { cause },
    );
  }
}

/** A u64 in 8 bytes, big-endian. */
export function u64(value: bigint): Uint8Array {
  assert(value >= 0n && value < 2n ** 64n, "u64 out of range");
  const out = new Uint8Array(8);
  new DataView(out.buffer).setBigUint64(0, value);
  return out;
}

/** A u16 in 2 bytes, big-endian. */
export function u16(value: number): Uint8Array {
  assert(Number.isInteger(value) && value >= 0 && value < 65_536, "u16 out of range");
  return Uint8Array.of(value >> 8, value & 0xff);
}

/**
 * Prefixes a field with its length (u16, big-endian), so that different lists of fields never
 * concatenate to the same bytes.
 */
export function lengthPrefixed(bytes: Uint8Array): Uint8Array {
  return concatBytes(u16(bytes.length), bytes);
}

/** Above this length, native `Buffer.compare` is faster than a JavaScript loop. */
const NATIVE_BYTES = 64;

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  if (a.length > NATIVE_BYTES) return Buffer.compare(a, b) === 0;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * `Buffer` and `btoa` are the only runtime globals that core uses. For hashes and signatures,
 * `Buffer` is faster than `Uint8Array.prototype.toBase64` and `Uint8Array.fromBase64`.
 */
declare const Buffer: {
  alloc(size: number): Uint8Array & {
    toString(as: "base64" | "latin1", from: number, to: number): string;
    write(text: string, as: "base64"): number;
  };
  compare(a: Uint8Array, b: Uint8Array): number;
  from(text: string, as: "base64" | "latin1" | "utf8"): Uint8Array;
};
declare function btoa(binary: string): string;
/** A reused buffer that is large enough for a vote's Merkle leaf, path or branch. */
const scratch = Buffer.alloc(2_048);

/**
 * Encodes as standard base64 with padding.
 * @param length how many leading bytes to encode
 */
export function toBase64(bytes: Uint8Array, length = bytes.length): string {
  const copy = bytes.length <= scratch.length ? scratch : Buffer.alloc(bytes.length);
  copy.set(bytes);
  return copy.toString("base64", 0, Math.min(length, bytes.length));
}

/** Reads canonical base64; anything else (wrong padding, stray bits) is null. */
export function fromBase64(text: string): Uint8Array | null {
  const bytes = new Uint8Array(Buffer.from(text, "base64"));
  return toBase64(bytes) === text ? bytes : null;
}

/**
 * Like `fromBase64` for up to 2,048 bytes, but returns a view of a shared buffer. The next base64
 * call overwrites it.
 */
export function peekCanonicalBase64(text: string): Uint8Array | null {
  const bytes = peekBase64(text);
  return scratch.toString("base64", 0, bytes.length) === text ? bytes : null;
}

/**
 * Decodes short base64, canonical or not, into a shared buffer. The next call into this module may
 * overwrite the result.
 */
const peekBase64 = (text: string): Uint8Array => scratch.subarray(0, scratch.write(text, "base64"));

/**
 * Bytes stored as a string, one character per byte. For short data this takes a quarter of a typed
 * array's memory.
 */
export type Binary = string;

/** @param bytes at most 2,048 bytes */
export function toBinary(bytes: Uint8Array): Binary {
  scratch.set(bytes);
  return scratch.toString("latin1", 0, bytes.length);
}

export const fromBinary = (binary: Binary): Uint8Array =>
  new Uint8Array(Buffer.from(binary, "latin1"));

/** Decodes up to 2,048 bytes of base64, canonical or not. */
export const binaryOfBase64 = (text: string): Binary =>
  scratch.toString("latin1", 0, scratch.write(text, "base64"));

export const binaryToBase64 = (binary: Binary): string => btoa(binary);
