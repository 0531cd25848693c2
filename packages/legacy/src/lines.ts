import { MigrationError } from "./errors.ts";

/** Maximum line length. A row with the largest evidence is far shorter. */
const LINE_CHARS_MAX = 64 * 1_048_576;

/**
 * Splits text into lines, one batch per chunk. Text after the last line feed is dropped.
 * @param name the file's name, for error messages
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
    if (rest.length > LINE_CHARS_MAX)
      throw new MigrationError(`${name} has a line that is too long`);
    yield lines;
  }
}
