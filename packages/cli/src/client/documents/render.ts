import type { DocumentComparison, DocumentView } from "@quorate/api";
import { table } from "../../shell/table.ts";
import { printable, type Style } from "../../shell/terminal.ts";

type Difference<Kind> = Extract<DocumentComparison["difference"], { kind: Kind }>;

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;

/** Such as "a list of 3 rows of address,uint256, total 60". */
export function describeDocument(
  document: Omit<DocumentView, "name" | "value" | "valueHex">,
): string {
  const { kind, algorithm, types, bytes, rows, totals } = document;
  if (kind === "document") return `a document of ${counted(bytes, "byte")}, by its ${algorithm}`;
  const sums = totals?.filter((total) => total !== null) ?? [];
  const total = sums.length === 0 ? "" : `, total${sums.length > 1 ? "s" : ""} ${sums.join(", ")}`;
  return `a list of ${counted(rows ?? 0, "row")} of ${types?.join(",")}${total}`;
}

/** Who has another value, and what its document is. */
export function describeOther(other: DocumentComparison): string {
  const who = [...(other.isResult ? ["the result"] : []), ...other.trustees].join(", ") || "there";
  const what = other.document === null ? "" : `, ${describeDocument(other.document)}`;
  return `${who}: ${other.valueHex}${what}`;
}

/** One page of a comparison. @param isFirst whether to begin with the summary */
export function renderDifference(
  other: DocumentComparison,
  isFirst: boolean,
  style: Style,
): string {
  const { difference, failure } = other;
  if (difference === null) return style.warn(`not compared: ${failure}`);
  if (difference.kind === "binary")
    return `the files are not both text, and first differ at byte ${difference.firstDifferenceAt}`;
  const lines =
    difference.kind === "list" ? listLines(difference, style) : textLines(difference, isFirst);
  return lines.join("\n");
}

function listLines({ counts, rows }: Difference<"list">, style: Style): string[] {
  const cells = (row: readonly string[] | null): string =>
    row === null ? "no row" : row.slice(1).join(",") || "listed";
  const body = rows.map(({ key, here, there }) => [key, cells(here), cells(there)]);
  const [heading = "", ...lines] = table(["KEY", "HERE", "THERE"], body, style.dim).split("\n");
  if (counts === null) return lines;
  const { changed, onlyHere, onlyThere } = counts;
  const all = changed + onlyHere + onlyThere;
  const summary = `${counted(all, "row")} differ${all === 1 ? "s" : ""}: ${changed} changed, ${onlyHere} only here, ${onlyThere} only there`;
  return [summary, heading, ...lines];
}

function textLines(difference: Difference<"text">, isFirst: boolean): string[] {
  const { lines, lineEndsDiffer, byteOrderMarkDiffers, isTruncated } = difference;
  const shown = lines.map(({ side, line, column, text }) => {
    const place = `line ${line}${column > 1 ? `, from column ${column}` : ""}`;
    return `${side.padEnd(5)} ${place}: ${plainText(text)}`;
  });
  if (!isFirst) return shown;
  const invisible = [
    ...(lineEndsDiffer ? ["the line ends"] : []),
    ...(byteOrderMarkDiffers ? ["a byte order mark"] : []),
  ].join(" and ");
  const notes = [
    ...(invisible === ""
      ? []
      : [`they differ ${lines.length === 0 ? "only" : "also"} in ${invisible}`]),
    ...(isTruncated ? ["so many lines differ that only the first are listed"] : []),
  ];
  return [...notes, ...shown];
}

/** Another trustee has written the text. The terminal lets colours pass, which could hide a line. */
const plainText = (text: string): string =>
  printable(text.replaceAll("\u001b", "\\u001b").replaceAll("\n", "\\u000a"));
