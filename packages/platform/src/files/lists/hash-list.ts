import {
  amountColumnsOf,
  compareKeys,
  err,
  formatMark,
  hashesCompiled,
  keccak256,
  LIST_LIMITS,
  type ListRow,
  type ListSummary,
  type ListType,
  leafOfRow,
  ok,
  parseListRow,
  type Result,
  whyNewer,
} from "@quorate/core";
import { replaceFile } from "../replace-file.ts";
import { type Bytes, InputError } from "../rows/stream.ts";
import { HEAD_LINES, linesOf, TOO_MANY_ROWS } from "./canonical.ts";
import { encodeEntries } from "./list-index.ts";
import { NODE_BYTES, TreeBuilder } from "./merkle-tree.ts";
import { advance, type Work } from "./work.ts";

export interface HashOptions extends Work {
  /** A root does not bind the types, so they must not come from the list's sender alone. */
  readonly types: readonly ListType[];
  /** If given, a list with another root is refused. */
  readonly root?: string | undefined;
  /** If given, the list's index is written there, atomically and only if the list is accepted. */
  readonly indexPath?: string | undefined;
}

interface Rows extends Pick<ListSummary, "count" | "totals"> {
  /** Where each row begins in the list. */
  readonly offsets: Uint32Array;
}

/**
 * Computes the root of a list in canonical form. The bytes may come from anyone: of all texts with
 * the same rows, only the canonical one is accepted. It stops at the first wrong line.
 * @returns as its error a sentence about "it", to follow the list's name
 */
export async function hashList(
  canonical: Bytes,
  options: HashOptions,
): Promise<Result<ListSummary, string>> {
  await hashesCompiled();
  using tree = new TreeBuilder();
  try {
    const { count, totals, offsets } = await addRows(canonical, tree, options);
    const rowOfLeaf = tree.sort();
    let root: `0x${string}` = "0x";
    // The tree is written while it is built, so a wrong root must end the writing with an error.
    function* nodes(): Generator<Uint8Array> {
      for (const chunk of tree.build(rowOfLeaf)) {
        options.signal?.throwIfAborted();
        root = `0x${chunk.subarray(-NODE_BYTES).toString("hex")}`;
        yield chunk;
      }
      if (options.root !== undefined && root !== options.root.toLowerCase())
        throw new InputError(`it has the root ${root}, and not ${options.root}`);
    }
    if (options.indexPath === undefined) nodes().forEach(() => {});
    else
      await replaceFile(
        options.indexPath,
        Iterator.concat([encodeEntries(offsets, rowOfLeaf)], nodes()),
      );
    return ok({ types: options.types, root, count, totals });
  } catch (error) {
    if (error instanceof InputError) return err(error.message);
    throw error;
  }
}

/** @throws InputError */
async function addRows(canonical: Bytes, tree: TreeBuilder, options: HashOptions): Promise<Rows> {
  const { types } = options;
  const amountColumns = amountColumnsOf(types);
  const sums = types.map(() => 0n);
  const offsets = new Uint32Array(LIST_LIMITS.rowsMax);
  let offset = 0;
  let line = 0;
  let count = 0;
  let lastKey = "";
  for await (const texts of linesOf(canonical))
    for (const text of texts) {
      if (++line <= HEAD_LINES) checkHead(text, line, types);
      else {
        if (count === LIST_LIMITS.rowsMax) throw new InputError(TOO_MANY_ROWS);
        const row = readCanonicalRow(text, line, types);
        const [key = ""] = row;
        if (compareKeys(lastKey, key) >= 0)
          throw new InputError(`line ${line}: its key is repeated, or out of order`);
        lastKey = key;
        for (const at of amountColumns) sums[at] = (sums[at] ?? 0n) + BigInt(row[at] ?? 0);
        tree.add(leafOfRow(types, row, keccak256));
        offsets[count++] = offset;
        advance(options, "hashing", count);
      }
      offset += text.length + 1;
    }
  if (count === 0) throw new InputError("it holds no rows");
  const totals = sums.map((sum, at) => (amountColumns.includes(at) ? sum.toString() : null));
  return { count, totals, offsets };
}

function checkHead(text: string, line: number, types: readonly ListType[]): void {
  if (line === 1 && text !== formatMark("list"))
    throw new InputError(
      whyNewer({ format: text }, "list", "it") ?? "it is not a list in canonical form",
    );
  if (line === 2 && text !== types.join(","))
    throw new InputError(`it has other types than ${types.join(",")}`);
}

function readCanonicalRow(text: string, line: number, types: readonly ListType[]): ListRow {
  const cells = text.split(",");
  const row = parseListRow(types, cells, keccak256);
  if (!row.ok) throw new InputError(`line ${line}: ${row.error}`);
  if (row.value.some((cell, at) => cell !== cells[at]))
    throw new InputError(`line ${line}: it is not in canonical form`);
  return row.value;
}
