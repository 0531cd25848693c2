import { jsonDocument, type Terminal } from "../../shell/terminal.ts";

/** How much text is printed at once, in characters. */
const PIECE_CHARS = 65_536;

/** Prints a command's `--json` in pieces. A generator in the document is printed as an array. */
export function largeJson(terminal: Terminal): { answer(document: object): Promise<void> } {
  return { answer: (document) => printLines(linesOf(document, "", ""), terminal) };
}

/** Prints any number of lines with bounded memory, however slowly they are read. */
export async function printLines(lines: Iterable<string>, terminal: Terminal): Promise<void> {
  let piece: string[] = [];
  let chars = 0;
  for (const line of lines) {
    piece.push(line);
    chars += line.length;
    if (chars < PIECE_CHARS) continue;
    terminal.data(piece.join("\n"));
    await terminal.flush?.();
    piece = [];
    chars = 0;
  }
  if (piece.length > 0) terminal.data(piece.join("\n"));
}

/** @param key the property's name with its colon, or empty for an item of an array */
function* linesOf(value: unknown, indent: string, key: string): Generator<string> {
  if (!hasGenerator(value))
    return yield `${indent}${key}${jsonDocument(value).replaceAll("\n", `\n${indent}`)}`;
  const isList = Array.isArray(value) || value instanceof Iterator;
  const members: Iterable<readonly [string, unknown]> = isList
    ? Iterator.from<unknown>(value).map((item) => ["", item] as const)
    : Object.entries(value)
        .filter(([, member]) => member !== undefined)
        .map(([name, member]) => [`${JSON.stringify(name)}: `, member] as const);
  // A line is held back until it is known whether a comma follows it.
  let held = `${indent}${key}${isList ? "[" : "{"}`;
  let separator = "";
  for (const [name, member] of members) {
    held += separator;
    separator = ",";
    for (const line of linesOf(member, `${indent}  `, name)) {
      yield held;
      held = line;
    }
  }
  yield held;
  yield `${indent}${isList ? "]" : "}"}`;
}

function hasGenerator(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  return value instanceof Iterator || Object.values(value).some(hasGenerator);
}
