import { assert, type EvmAddress, keccak256, parseEvmAddress, unwrap } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";

const isHex = (text: string): text is Hex => /^0x[0-9a-f]*$/.test(text);

/** Lower-cases 0x-prefixed hexadecimal text; null when it is not that. */
export function parseHex(input: unknown): Hex | null {
  if (typeof input !== "string") return null;
  // Try without `toLowerCase` first, because it may copy a string even if nothing changes.
  if (isHex(input)) return input;
  const text = input.toLowerCase();
  return isHex(text) ? text : null;
}

/**
 * Keccak-256 using the WebAssembly implementation in `core`. viem's is slower, and takes a
 * millisecond for a full batch.
 */
export function keccakOfHex(data: Hex): Hex {
  return `0x${Buffer.from(keccak256(Buffer.from(data.slice(2), "hex"))).toString("hex")}`;
}

/** The address as viem's types want it. An EvmAddress is 0x and 40 lower-case digits already. */
export function addressHex(address: EvmAddress): Hex {
  const hex = parseHex(address);
  assert(hex !== null, "an EvmAddress comes from parseEvmAddress");
  return hex;
}

/** Converts an address that viem or our own code computed into an `EvmAddress`. */
export function toEvmAddress(address: string): EvmAddress {
  return unwrap(parseEvmAddress(address));
}
