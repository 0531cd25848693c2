import { keccak256, sha256 } from "viem";
import type { Block, Cluster } from "./cluster.ts";
import { verifyResult } from "./verify-result.ts";

export interface DocumentOptions {
  /** The hash that the trustees used, by default "sha256". Never take it from the document's sender. */
  readonly algorithm?: "sha256" | "keccak256" | undefined;
}

const HASHES = new Map([
  ["sha256", sha256],
  ["keccak256", keccak256],
]);

/**
 * Resolves only if a question's result at a block is the hash of exactly these bytes. A list's
 * result is no such hash: use `verifyRow`.
 * @throws as `verifyResult`
 * @example
 * ```ts
 * import { readFile } from "node:fs/promises";
 * import { verifyDocument } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * await verifyDocument(cluster, "report-17", await readFile("report.json"), "finalized");
 * ```
 */
export async function verifyDocument(
  cluster: Cluster,
  name: string,
  document: Uint8Array,
  block: Block,
  { algorithm = "sha256" }: DocumentOptions = {},
): Promise<void> {
  const hash = HASHES.get(algorithm);
  if (hash === undefined) throw new TypeError('algorithm must be "sha256" or "keccak256"');
  // viem would read a text that begins with 0x as hexadecimal digits.
  if (!ArrayBuffer.isView(document))
    throw new TypeError("the document must be a Uint8Array with the file's exact bytes");
  await verifyResult(cluster, name, hash(document), block);
}
