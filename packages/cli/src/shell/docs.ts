import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { INSTALLATION } from "@quorate/localcluster/apps";
import { argument, command } from "./command.ts";
import { CliError, usageError } from "./failure.ts";
import { table } from "./table.ts";

const MANUAL = join(INSTALLATION ?? join(import.meta.dirname, "../../../.."), "docs");
/**
 * Matches a heading, or a whole code block so that a `#` line inside it is not taken for a heading.
 */
const HEADING_OR_CODE = /^ *```[^]*?^ *```|^(#+) (.+)$/gm;

const docs = command({
  inputs: {
    name: argument<string | undefined>(
      "[page]",
      "a page, or page#section; without it, all pages are listed",
    ),
  },
  examples: ["quorate docs", "quorate docs start/tutorial", "quorate docs build/clients#errors"],
  run: async ({ name }, out) => {
    if (!existsSync(MANUAL)) throw new CliError(`this installation lacks its manual, ${MANUAL}`);
    const pages = globSync("**/*.md", { cwd: MANUAL })
      .map((file) => file.replace(/\.md$/, ""))
      .toSorted();
    if (name === undefined) {
      const rows = pages.map((page) => [page, /^# (.+)/.exec(textOf(page))?.[1] ?? ""]);
      out.answer({ directory: MANUAL, pages }, table(["PAGE", "TITLE"], rows, out.dataStyle.dim));
      if (!out.json) out.note(`\nThe files are in ${MANUAL}`);
      return;
    }
    const [path = "", anchor] = name.split("#");
    const wanted = path.replace(/^docs\/|\.md$/g, "");
    const page = pages.find((one) => one === wanted || one.endsWith(`/${wanted}`));
    if (page === undefined)
      throw usageError(`there is no page ${JSON.stringify(path)}; there are ${pages.join(", ")}`);
    const text = anchor === undefined ? textOf(page) : sectionOf(textOf(page), anchor);
    out.answer({ page, file: join(MANUAL, `${page}.md`), text }, text.trimEnd());
  },
});

export const COMMANDS = { docs };

const textOf = (page: string): string => readFileSync(join(MANUAL, `${page}.md`), "utf8");

/**
 * The text from the heading with this anchor up to the next heading of the same or a higher level.
 */
function sectionOf(text: string, anchor: string): string {
  const headings = [...text.matchAll(HEADING_OR_CODE)].flatMap(({ 1: marks, 2: title, index }) =>
    marks && title ? [{ level: marks.length, anchor: anchorOf(title), index }] : [],
  );
  const start = headings.find((heading) => heading.anchor === anchor);
  if (start === undefined) {
    const anchors = headings.map((heading) => heading.anchor).join(", ");
    throw usageError(`the page has no section ${JSON.stringify(anchor)}; it has ${anchors}`);
  }
  const end = headings.find(({ index, level }) => index > start.index && level <= start.level);
  return text.slice(start.index, end?.index);
}

/** A heading's anchor, as GitHub derives it. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, "")
    .replaceAll(" ", "-");
