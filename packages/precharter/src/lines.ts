import { MigrationError } from "./errors.ts";

/** Far more than a row with the largest evidence. */
const LINE_CHARS_MAX = 64 * 1_048_576;

/**
 * Splits text into lines, a batch for each chunk. What follows the last line feed is left out.
 * @param name of the file, for errors
 */
export async function* lineBatches(
  name: string,
  chunks: AsyncIterable<string>,
): AsyncGenerator<readonly string[]> {
  let rest = "";
  for await (const chunk of chunks) {
    const lines = chunk.split("\n");
    lines[0] = rest + (lines[0] ?? "");
    rest = lines.pop() ?? "";
    if (rest.length > LINE_CHARS_MAX) throw new MigrationError(`${name} has an endless line`);
    yield lines;
  }
}
