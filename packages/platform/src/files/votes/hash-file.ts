import { createHash } from "node:crypto";
import { keccak_256 } from "@noble/hashes/sha3.js";
import { type Bytes, InputError } from "../rows/stream.ts";

/** The supported hash functions. Solidity has both built in, under the same names. */
export const HASH_ALGORITHMS = ["sha256", "keccak256"] as const;
export type HashAlgorithm = (typeof HASH_ALGORITHMS)[number];

/** Hashes the exact bytes. @returns `0x` and 64 digits @throws InputError */
export async function hashFile(bytes: Bytes, algorithm: HashAlgorithm): Promise<string> {
  const hash = algorithm === "sha256" ? createHash("sha256") : keccak_256.create();
  let size = 0;
  for await (const chunk of bytes) {
    hash.update(chunk);
    size += chunk.length;
  }
  if (size === 0) throw new InputError("it is empty, as after a failed download or export");
  return `0x${Buffer.from(hash.digest()).toString("hex")}`;
}
