import { stripVTControlCharacters } from "node:util";

/** Left-aligned columns under headings, two spaces apart. Cells may hold colours. */
export function table(
  headings: readonly string[],
  rows: readonly (readonly string[])[],
  paintHeading: (text: string) => string = (text) => text,
): string {
  const widths = headings.map((heading, i) =>
    Math.max(widthOf(heading), ...rows.map((row) => widthOf(row[i] ?? ""))),
  );
  const line = (cells: readonly string[]): string => lineOf(cells, widths);
  return [paintHeading(line(headings)), ...rows.map(line)].join("\n");
}

/**
 * A table whose rows are printed as they arrive. A column widens when a cell needs it.
 * @param columns each heading with its column's initial width
 * @returns a function that formats the next row, the first one with the headings above it
 */
export function streamingTable(
  columns: Readonly<Record<string, number>>,
  paintHeading: (text: string) => string,
): (cells: readonly string[]) => string {
  let widths = Object.values(columns);
  let isFirst = true;
  return (cells) => {
    widths = widths.map((width, i) => Math.max(width, widthOf(cells[i] ?? "")));
    const headings = isFirst ? `${paintHeading(lineOf(Object.keys(columns), widths))}\n` : "";
    isFirst = false;
    return headings + lineOf(cells, widths);
  };
}

function lineOf(cells: readonly string[], widths: readonly number[]): string {
  return cells
    .map(onOneLine)
    .map((cell, i) => cell + " ".repeat(Math.max(0, (widths[i] ?? 0) - widthOf(cell))))
    .join("  ")
    .trimEnd();
}

/** `name  value` lines with the values under one another; null values are left out. */
export function fields(entries: readonly (readonly [string, string | null])[]): string {
  const shown = entries.filter((entry): entry is [string, string] => entry[1] !== null);
  const width = Math.max(0, ...shown.map(([name]) => name.length));
  return shown.map(([name, value]) => `${name.padEnd(width)}  ${onOneLine(value)}`).join("\n");
}

/** Replaces newlines, so that a cell's text can't forge further rows. */
function onOneLine(cell: string): string {
  return cell.replaceAll("\n", " ");
}

function widthOf(text: string): number {
  return Array.from(stripVTControlCharacters(text)).length;
}
