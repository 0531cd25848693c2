import { findHeader } from "./csv-header.ts";
import { readCsvRows } from "./csv-rows.ts";
import { readJsonRows } from "./json-rows.ts";
import { type CsvOptions, HEAD_LINES, type Layout, type Row } from "./layout.ts";
import { InputError } from "./stream.ts";
import type { TextBlocks } from "./text-blocks.ts";

const BLANK_OR_COMMENT = /^\s*(?:$|\/\/|#)/;

/**
 * Passes each row of a CSV or JSON Lines text to `take`. The format is detected from the content,
 * because standard input has no file name.
 * @returns the format, or null for an empty text
 * @throws InputError
 */
export async function readRows(
  text: TextBlocks,
  layout: Layout,
  options: CsvOptions,
  take: (row: Row) => void,
): Promise<"csv" | "json-lines" | null> {
  await using blocks = joined([], text);
  const start: string[] = [];
  let head: string[] = [];
  while (head.length <= HEAD_LINES) {
    const block = await blocks.next();
    if (block.done) break;
    start.push(block.value);
    head = start.join("").split("\n", HEAD_LINES + 1);
  }
  const isWhole = head.length <= HEAD_LINES;
  if (isWhole && head.every((line) => line.trim() === "")) return null;
  head = head.slice(0, HEAD_LINES);

  if (isJsonLines(head, layout)) {
    await readJsonRows(joined(start, blocks), layout, take);
    return "json-lines";
  }
  const header = findHeader(head, layout);
  const bodyAt = head.slice(0, header.line).reduce((sum, line) => sum + line.length + 1, 0);
  const body = joined([start.join("").slice(bodyAt)], blocks);
  await readCsvRows({ head, header, body }, layout, options, take);
  return "csv";
}

async function* joined(start: readonly string[], rest: TextBlocks): AsyncGenerator<string> {
  yield* start;
  yield* rest;
}

/** @throws InputError for JSON that spreads over the lines */
function isJsonLines(head: readonly string[], layout: Layout): boolean {
  const lines = head.map((line) => line.trim());
  if (/^(?:[[{]$|\[\s*[{[\]])/.test(lines.find((line) => line !== "") ?? ""))
    throw new InputError(
      "the file is JSON, but not JSON Lines: write one object on each line, as jq -c '.[]' does for a list",
    );
  const first = lines.find((line) => !BLANK_OR_COMMENT.test(line)) ?? "";
  return first.startsWith("{") || (layout.unnamedCells !== null && /^\[.*\],?$/.test(first));
}
