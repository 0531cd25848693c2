import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { INSTALLATION } from "@quorate/dev/apps";
import { argument, command } from "../command.ts";
import { CliError, usageError } from "../failure.ts";
import { table } from "../table.ts";

const ROOT = INSTALLATION ?? join(import.meta.dirname, "../../../../..");
const MANUAL = join(ROOT, "docs");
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
  examples: ["quorate docs", "quorate docs bridge/tutorial", "quorate docs reference/api#errors"],
  run: async ({ name }, out) => {
    if (!existsSync(MANUAL)) throw new CliError(`this installation lacks its manual, ${MANUAL}`);
    const pages = [...pagesIn(MANUAL, "**/*.md"), ...pagesIn(ROOT, "archive/*.md")];
    if (name === undefined) {
      const rows = pages.map((page) => [page, /^# (.+)/.exec(textOf(page))?.[1] ?? ""]);
      out.answer({ directory: MANUAL, pages }, table(["PAGE", "TITLE"], rows, out.dataStyle.dim));
      if (!out.json) out.note(`\nThe files are in ${MANUAL}`);
      return;
    }
    const { page, anchor } = findPlace(name, pages);
    const text = anchor === undefined ? textOf(page) : sectionOf(textOf(page), anchor);
    out.answer({ page, file: fileOf(page), text }, text.trimEnd());
  },
});

export const COMMANDS = { docs };

interface Place {
  readonly page: string;
  readonly anchor: string | undefined;
}

interface Heading {
  readonly level: number;
  readonly anchor: string;
  readonly index: number;
}

const pagesIn = (cwd: string, pattern: string): readonly string[] =>
  globSync(pattern, { cwd })
    .map((file) => file.replace(/\.md$/, ""))
    .toSorted();

const fileOf = (page: string): string =>
  join(page.startsWith("archive/") ? ROOT : MANUAL, `${page}.md`);

const textOf = (page: string): string => readFileSync(fileOf(page), "utf8");

/** Finds a page or section by its name, with or without its folder. */
function findPlace(name: string, pages: readonly string[]): Place {
  const [path = "", anchor] = name.split("#");
  const wanted = path.replace(/^docs\/|\.md$/g, "");
  const page = pages.find((one) => one === wanted || one.endsWith(`/${wanted}`));
  if (page === undefined)
    throw usageError(`there is no page ${JSON.stringify(path)}; there are ${pages.join(", ")}`);
  return { page, anchor };
}

const headingsOf = (text: string): readonly Heading[] =>
  [...text.matchAll(HEADING_OR_CODE)].flatMap(({ 1: marks, 2: title, index }) =>
    marks && title ? [{ level: marks.length, anchor: anchorOf(title), index }] : [],
  );

/**
 * The text from the heading with this anchor up to the next heading of the same or a higher level.
 */
function sectionOf(text: string, anchor: string): string {
  const headings = headingsOf(text);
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
