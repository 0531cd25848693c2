import { blake3 } from "@noble/hashes/blake3.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { keccak_256 } from "@noble/hashes/sha3.js";
import { bytesToHex, concatBytes, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { createBLAKE3, createKeccak, type IHasher } from "hash-wasm";
import { assert } from "./result.ts";

export { bytesToHex, concatBytes, hexToBytes, sha256 };
/** UTF-8 bytes of a text. */
export const utf8: (text: string) => Uint8Array = utf8ToBytes;

type Hash = (...parts: readonly Uint8Array[]) => Uint8Array;

/** WebAssembly is several times faster, but is compiled asynchronously. JavaScript serves until then, or if that fails. */
function fastest(compiling: Promise<IHasher>, plain: (bytes: Uint8Array) => Uint8Array): Hash {
  let wasm: IHasher | null = null;
  compiling.then((hasher) => (wasm = hasher)).catch(() => {});
  return (...parts) => {
    if (wasm === null) return plain(concatBytes(...parts));
    wasm.init();
    for (const part of parts) wasm.update(part);
    return wasm.digest("binary");
  };
}

/** BLAKE3-256 of the parts joined. */
export const hash: Hash = fastest(createBLAKE3(), blake3);
/** The EVM's hash, of the parts joined. */
export const keccak256: Hash = fastest(createKeccak(256), keccak_256);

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

/** A field with its length before it (u16, big-endian), so that no two different field lists join to the same bytes. */
export function lengthPrefixed(bytes: Uint8Array): Uint8Array {
  return concatBytes(u16(bytes.length), bytes);
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

const DIGITS = utf8(BASE64);
const PADDING = 61;
/** Enough for a vote's leaf or path. */
const scratch = new Uint8Array(1_024);
/** A standard of all runtimes, which TypeScript files under the DOM. */
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };
const decoder = new TextDecoder();

/** Standard base64 with padding. Written here because core may use neither Node's Buffer nor the DOM's btoa. */
export function toBase64(bytes: Uint8Array, length = bytes.length): string {
  const size = 4 * Math.ceil(length / 3);
  const out = size <= scratch.length ? scratch : new Uint8Array(size);
  for (let i = 0, at = 0; i < length; i += 3, at += 4) {
    const b = i + 1 < length ? (bytes[i + 1] ?? 0) : 0;
    const c = i + 2 < length ? (bytes[i + 2] ?? 0) : 0;
    const n = ((bytes[i] ?? 0) << 16) | (b << 8) | c;
    out[at] = DIGITS[n >> 18] ?? 0;
    out[at + 1] = DIGITS[(n >> 12) & 63] ?? 0;
    out[at + 2] = i + 1 < length ? (DIGITS[(n >> 6) & 63] ?? 0) : PADDING;
    out[at + 3] = i + 2 < length ? (DIGITS[n & 63] ?? 0) : PADDING;
  }
  return decoder.decode(out.subarray(0, size));
}

// By character code; 255 is no base64 digit. A table of bytes, for every stored vote is read through it.
const BASE64_VALUES = new Uint8Array(128).fill(255);
for (let i = 0; i < BASE64.length; i++) BASE64_VALUES[BASE64.charCodeAt(i)] = i;

/** Reads canonical base64; anything else (wrong padding, stray bits) is null. */
export function fromBase64(text: string): Uint8Array | null {
  const length = text.length;
  if (length % 4 !== 0) return null;
  const padding = text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0;
  const digits = length - padding;
  const out = new Uint8Array((length / 4) * 3 - padding);
  let bits = 0;
  let accumulator = 0;
  let at = 0;
  for (let i = 0; i < digits; i++) {
    const value = BASE64_VALUES[text.charCodeAt(i)] ?? 255;
    if (value === 255) return null;
    accumulator = ((accumulator << 6) | value) & 0xffffff;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      out[at++] = (accumulator >> bits) & 0xff;
    }
  }
  // Bits left over must be zero, or two texts would decode to the same bytes.
  if ((accumulator & ((1 << bits) - 1)) !== 0) return null;
  return out;
}

const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

/** Base58btc text. @param bytes short input (a peer id); the cost is quadratic. */
export function toBase58(bytes: Uint8Array): string {
  let zeros = 0;
  while (zeros < bytes.length && bytes[zeros] === 0) zeros++;
  let n = 0n;
  for (const byte of bytes) n = n * 256n + BigInt(byte);
  let out = "";
  while (n > 0n) {
    out = BASE58.charAt(Number(n % 58n)) + out;
    n /= 58n;
  }
  return "1".repeat(zeros) + out;
}

/** Reads base58btc text; a character of another alphabet makes it null. @param text short, as for `toBase58`. */
export function fromBase58(text: string): Uint8Array | null {
  let zeros = 0;
  while (zeros < text.length && text[zeros] === "1") zeros++;
  let n = 0n;
  for (const digit of text) {
    const value = BASE58.indexOf(digit);
    if (value < 0) return null;
    n = n * 58n + BigInt(value);
  }
  const bytes: number[] = [];
  for (; n > 0n; n /= 256n) bytes.push(Number(n % 256n));
  return concatBytes(new Uint8Array(zeros), Uint8Array.from(bytes.reverse()));
}
