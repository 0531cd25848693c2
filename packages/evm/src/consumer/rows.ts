import {
  findPublishedRow,
  formatValueHex,
  isProof,
  isRowOf,
  type ListType,
  PAYOUT_TYPES,
  parseCell,
  parseListRow,
  parseListTypes,
  parseRoot,
  type Result,
} from "@quorate/core";
import type { Block, Cluster } from "./cluster.ts";
import { openListHost } from "./list-host.ts";
import { recordedValueOf, VerificationError } from "./verify-result.ts";

// `Cell` and `ProvenRow` repeat types of core, whose declarations the package does not ship.

/** A column's value. Give a large number as a bigint or as decimal digits. */
export type Cell = string | bigint | number | boolean;

/** A row of a list, and the Merkle proof that a contract takes with it. */
export interface ProvenRow {
  /** Hexadecimal in lower case, and numbers in decimal. The first column is the key. */
  readonly row: readonly string[];
  readonly proof: readonly `0x${string}`[];
}

export interface RowOptions {
  /**
   * The columns' Solidity types, by default `["address", "uint256"]`. A root does not bind them, so
   * never take them from the row's sender.
   */
  readonly types?: readonly string[] | undefined;
  /**
   * The root that the paying contract has pinned, from its `rootOf`. It replaces the question's
   * result, so no chain is read, and a later record of the name can't hinder a claim. Never take it
   * from the list's host or the row's sender.
   */
  readonly root?: string | undefined;
}

/**
 * Resolves only if a row is in the list that is a question's result at a block.
 * @throws VerificationError NOT_RECORDED or NOT_IN_LIST, TypeError for a malformed row or proof, and
 * Error as `questionResultOf`
 * @example
 * ```ts
 * import { verifyRow } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * const presented = { row: ["0x…", 1250n], proof: ["0x…", "0x…"] };
 * await verifyRow(cluster, "rewards-17", presented, "finalized");
 * ```
 */
export async function verifyRow(
  cluster: Cluster,
  name: string,
  { row, proof }: { readonly row: readonly Cell[]; readonly proof: readonly string[] },
  block: Block,
  options: RowOptions = {},
): Promise<void> {
  const types = typesOf(options);
  if (!Array.isArray(row))
    throw new TypeError("row must be an array with one value for each column");
  if (!isProof(proof))
    throw new TypeError("proof must be an array of hashes, each 0x and 64 digits");
  const cells = argumentOf("row", parseListRow(types, row));
  const root = await rootOf(cluster, name, block, options);
  if (!isRowOf(root, types, { row: cells, proof }))
    throw new VerificationError(
      "NOT_IN_LIST",
      `the proof does not lead from the row ${cells.join(", ")} to ${root}, the result of ${name}. Check that the row and the proof are from that list`,
    );
}

/**
 * Fetches a key's row and its proof from a list's static files, and verifies them against the
 * question's result at a block. It downloads two small files, and needs no node of the cluster.
 * @param wanted `url` is the folder with the list's `manifest.json`, and `key` is the row's first column
 * @returns null if the host lists no such key. A host can't forge a row, but it can leave one out
 * @throws VerificationError NOT_RECORDED or WRONG_FILES, Error if the host fails, and as `questionResultOf`
 * @example
 * ```ts
 * import { fetchRow } from "quorate/consumer";
 *
 * const rpc = ["https://a.example", "https://b.example"];
 * const cluster = { rpc, recorder: "0x…", clusterId: "billing" };
 * const wanted = { url: "https://lists.example/rewards-17", key: "0x…" };
 * const found = await fetchRow(cluster, "rewards-17", wanted, "finalized");
 * if (found !== null) console.log(found.row[1], found.proof);
 * ```
 */
export async function fetchRow(
  cluster: Cluster,
  name: string,
  wanted: { readonly url: string; readonly key: Cell },
  block: Block,
  options: RowOptions = {},
): Promise<ProvenRow | null> {
  const types = typesOf(options);
  const key = argumentOf("key", parseCell(types[0] ?? "address", wanted.key));
  const host = openListHost(wanted.url);
  const root = await rootOf(cluster, name, block, options);
  const found = await findPublishedRow(host.load, { root, types, key });
  if (found.ok) return found.value;
  throw new VerificationError(
    "WRONG_FILES",
    `${host.label} does not serve the list of ${name}: ${found.error}`,
  );
}

async function rootOf(
  cluster: Cluster,
  name: string,
  block: Block,
  { root }: RowOptions,
): Promise<string> {
  if (root !== undefined) return argumentOf("root", parseRoot(root));
  return formatValueHex(await recordedValueOf(cluster, name, block));
}

function typesOf({ types = PAYOUT_TYPES }: RowOptions): readonly ListType[] {
  return argumentOf("types", parseListTypes(types));
}

function argumentOf<T>(name: string, parsed: Result<T, string>): T {
  if (!parsed.ok) throw new TypeError(`${name}: ${parsed.error}`);
  return parsed.value;
}
