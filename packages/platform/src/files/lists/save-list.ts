import { createReadStream } from "node:fs";
import { err, type ListSummary, type Result } from "@quorate/core";
import { replaceFile } from "../replace-file.ts";
import type { Bytes } from "../rows/stream.ts";
import { hashList } from "./hash-list.ts";
import { type ListOptions, readList } from "./read-list.ts";
import type { ListFiles } from "./stored-list.ts";

/**
 * Reads a list as a user gives it, and writes its canonical form and its index. A refused list
 * writes nothing. The root is computed from the written file.
 */
export async function saveList(
  bytes: Bytes,
  { listPath, indexPath }: ListFiles,
  options: ListOptions = {},
): Promise<Result<ListSummary, readonly string[]>> {
  const read = await readList(bytes, options);
  if (!read.ok) return read;
  {
    // The rows leave memory before the tree needs it.
    using list = read.value;
    await replaceFile(listPath, list.chunks());
  }
  const { signal, onProgress } = options;
  const { types } = read.value;
  const summary = await hashList(createReadStream(listPath), {
    types,
    indexPath,
    signal,
    onProgress,
  });
  return summary.ok ? summary : err([summary.error]);
}
