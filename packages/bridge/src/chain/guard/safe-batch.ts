// Builds the JSON file that a Safe multisig's Transaction Builder imports.

import { isRecord } from "@quorate/core";
import { getAddress, keccak256, stringToHex } from "viem";
import type { Hex } from "../consumer/ids.ts";

export interface SafeBatch {
  readonly chainId: number;
  readonly safe: string;
  readonly name: string;
  readonly description: string;
  readonly createdAtMs: number;
  readonly calls: readonly { readonly to: string; readonly data: Hex }[];
}

export function safeBatchFileOf(batch: SafeBatch): object {
  const { name, description } = batch;
  const meta = { name, description, createdFromSafeAddress: getAddress(batch.safe) };
  const file = {
    version: "1.0",
    chainId: String(batch.chainId),
    createdAt: batch.createdAtMs,
    meta,
    transactions: batch.calls.map(({ to, data }) => ({ to: getAddress(to), value: "0", data })),
  };
  // Without this checksum, Safe's Transaction Builder warns that the file was modified. It leaves
  // out the name, so that a batch can be renamed.
  const checksum = keccak256(
    stringToHex(checksumTextOf({ ...file, meta: { ...meta, name: null } })),
  );
  return { ...file, meta: { ...meta, checksum } };
}

/**
 * Serializes a value as Safe's checksum requires. An object becomes the list of its sorted keys,
 * followed by each value and a comma.
 */
function checksumTextOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(checksumTextOf).join()}]`;
  if (!isRecord(value)) return JSON.stringify(value);
  const keys = Object.keys(value).toSorted();
  const values = keys.map((key) => `${checksumTextOf(value[key])},`);
  return `{${JSON.stringify(keys)}${values.join("")}}`;
}
