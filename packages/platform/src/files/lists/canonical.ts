// The canonical form of a list: a line with the format, a line with the types, and then the rows in
// the order of their keys. Cells are separated by commas, and each line ends with `\n`.

import { formatMark, LIST_LIMITS, type ListType } from "@quorate/core";
import { type Bytes, evenChunks, InputError } from "../rows/stream.ts";

/** The longest cell is an `int256` of 78 characters. */
export const LINE_BYTES_MAX = 79 * LIST_LIMITS.columnsMax;
export const HEAD_LINES = 2;

export const TOO_MANY_ROWS = `it has more than ${LIST_LIMITS.rowsMax} rows: split it among several names`;
export const TOO_LARGE = `its rows take more than ${LIST_LIMITS.bytesMax} bytes: split it among several names`;

export function headOf(types: readonly ListType[]): string {
  return `${formatMark("list")}\n${types.join(",")}\n`;
}

export function keyOfLine(line: string): string {
  const end = line.indexOf(",");
  return end === -1 ? line : line.slice(0, end);
}

/** Splits canonical bytes into batches of lines, without their ends. @throws InputError */
export async function* linesOf(bytes: Bytes): AsyncGenerator<string[]> {
  let rest = "";
  let size = 0;
  for await (const chunk of evenChunks(bytes)) {
    size += chunk.length;
    if (size > LIST_LIMITS.bytesMax) throw new InputError(TOO_LARGE);
    const lines = (rest + chunk.toString("latin1")).split("\n");
    rest = lines.pop() ?? "";
    yield lines;
    if (rest.length > LINE_BYTES_MAX) throw new InputError("it has a line that no row can fill");
  }
  if (rest !== "") throw new InputError("it ends inside a line, so it may have been cut off");
}
