import { createReadStream } from "node:fs";
import { LIST_LIMITS } from "@quorate/core";
import { readRows } from "../rows/read-rows.ts";
import { InputError } from "../rows/stream.ts";
import { textBlocksOf } from "../rows/text-blocks.ts";
import { TOO_MANY_ROWS } from "./canonical.ts";
import { listLayout } from "./list-layout.ts";
import { LINES_MAX, type ListOptions } from "./read-list.ts";

const LINE_FEED = 0x0a;

/**
 * Refuses a file with too many rows sooner than `readList`, because it checks no cell.
 * @returns null if only `readList` can judge the file
 */
export async function whyTooManyRows(path: string, options: ListOptions): Promise<string | null> {
  // A full list with a header is not parsed twice.
  if ((await countLines(path)) <= LIST_LIMITS.rowsMax + 1) return null;
  let rows = 0;
  try {
    const text = textBlocksOf(createReadStream(path), LINES_MAX);
    await readRows(text, listLayout(options), options, ({ cells }) => {
      if (!cells.ok) throw new InputError(cells.error);
      if (++rows > LIST_LIMITS.rowsMax) throw new InputError(TOO_MANY_ROWS);
    });
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
  }
  return rows > LIST_LIMITS.rowsMax ? TOO_MANY_ROWS : null;
}

async function countLines(path: string): Promise<number> {
  let lines = 0;
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>)
    for (let at = chunk.indexOf(LINE_FEED); at !== -1; at = chunk.indexOf(LINE_FEED, at + 1))
      lines++;
  return lines;
}
