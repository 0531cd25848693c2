import { SENT, STORED, type StoredFormat } from "../formats.ts";
import { RELEASED } from "./releases.ts";

const since = (release: string): string =>
  release === RELEASED[0].version ? "" : ` since ${release}`;

const tableOf = (head: readonly string[], rows: readonly (readonly string[])[]): string => {
  const [first, ...others] = [head, ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  return [first, `|${"---|".repeat(head.length)}`, ...others].join("\n").replaceAll("|  |", "| |");
};

function cellsOf({ mark, versions, note = "" }: StoredFormat): readonly string[] {
  const history = Object.entries(versions).map(([release, version]) => version + since(release));
  return [mark.where, history.join(", and "), note];
}

/** The formats page, with its two tables of formats written anew. Formats that are alike share a row. */
export function withFormatTables(page: string): string {
  const alike = Map.groupBy(STORED, (format) => cellsOf(format).join()).values();
  const stored = tableOf(
    ["Stored", "Its version is in", "Version", "Note"],
    [...alike].map((formats) => [
      formats.map(({ name }) => name).join(", "),
      ...cellsOf(formats[0]),
    ]),
  );
  const sent = tableOf(
    ["Sent or signed", "Tag"],
    SENT.map(({ name, tags }) => {
      const each = Object.entries(tags).map(([tag, release]) => `\`${tag}\`${since(release)}`);
      return [name, each.join(", ")];
    }),
  );
  const tables = [/^\| Stored \|.*(\n\|.*)*/m, /^\| Sent .*(\n\|.*)*/m];
  if (!tables.every((table) => table.test(page)))
    throw new Error("the page lacks a table of formats");
  return page.replace(tables[0], () => stored).replace(tables[1], () => sent);
}
