// Compares a deployed contract's code with a compiled one.

import type { Hex } from "@quorate/core/ports";
import { bytesToBigInt, hexToBytes } from "viem";

/** An immutable variable whose value differs. */
export interface ImmutableDifference {
  readonly found: bigint;
  readonly expected: bigint;
}

const PUSH32 = 0x7f;
const PUSH1 = 0x60;
const WORD_BYTES = 32;
/** The first byte of the CBOR map that solc appends to the code. */
const METADATA_MARKS: ReadonlySet<number> = new Set([0xa1, 0xa2, 0xa3]);
/** The hash of the sources in solc's metadata. A factory has one for each contract that it creates. */
const SOURCE_HASH = /(?<=a264697066735822)[0-9a-f]{68}/g;

/** The code without solc's metadata, which changes with a comment or a file's path and is never run. */
export function withoutMetadata(code: Hex): Uint8Array {
  const bytes = hexToBytes(withoutSourceHashes(code));
  // The last two bytes give the length of the metadata.
  const start = bytes.length - 2 - Number.parseInt(code.slice(-4), 16);
  return METADATA_MARKS.has(bytes[start] ?? 0) ? bytes.subarray(0, start) : bytes;
}

const withoutSourceHashes = (code: Hex): Hex =>
  `0x${code.slice(2).toLowerCase().replaceAll(SOURCE_HASH, "0".repeat(68))}`;

/** The offset and the opcode of each instruction. */
export function* instructionsOf(code: Uint8Array): Generator<readonly [number, number]> {
  for (let offset = 0; offset < code.length; offset++) {
    const opcode = code[offset] ?? 0;
    yield [offset, opcode];
    if (opcode >= PUSH1 && opcode <= PUSH32) offset += opcode - PUSH1 + 1;
  }
}

/**
 * Compares deployed code with compiled code, and lists the immutable variables that differ.
 * Hardhat's artifacts do not give their positions, so they are found in the creation code, where
 * each is a PUSH32 of zero. The compiler emits that for nothing else.
 * @param expected the runtime code that the creation code returns
 * @returns null if the codes differ in more than metadata and immutable variables
 */
export function compareRuntimeCode(codes: {
  readonly deployed: Hex;
  readonly expected: Hex;
  readonly creation: Hex;
}): readonly ImmutableDifference[] | null {
  const deployed = withoutMetadata(codes.deployed);
  const expected = withoutMetadata(codes.expected);
  if (deployed.length !== expected.length) return null;
  const template = templateOf(expected, hexToBytes(withoutSourceHashes(codes.creation)));
  const patched = Uint8Array.from(deployed);
  const differences = new Map<string, ImmutableDifference>();
  for (const [offset, opcode] of instructionsOf(template)) {
    if (opcode !== PUSH32 || operandAt(template, offset) !== 0n) continue;
    const pair = { found: operandAt(deployed, offset), expected: operandAt(expected, offset) };
    if (pair.found !== pair.expected) differences.set(`${pair.found} ${pair.expected}`, pair);
    patched.set(expected.subarray(offset + 1, offset + 1 + WORD_BYTES), offset + 1);
  }
  return patched.every((byte, at) => byte === expected[at]) ? [...differences.values()] : null;
}

/**
 * The copy of the runtime code inside the creation code, in which the immutable variables are still
 * zero.
 */
function templateOf(runtime: Uint8Array, creation: Uint8Array): Uint8Array {
  for (let start = 0; start + runtime.length <= creation.length; start++) {
    const part = creation.subarray(start, start + runtime.length);
    if (part.every((byte, at) => byte === 0 || byte === runtime[at])) return part;
  }
  return runtime;
}

function operandAt(code: Uint8Array, offset: number): bigint {
  const operand = code.subarray(offset + 1, offset + 1 + WORD_BYTES);
  return operand.length === 0 ? 0n : bytesToBigInt(operand);
}
