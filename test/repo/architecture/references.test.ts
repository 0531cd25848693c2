import { existsSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect, it } from "vitest";
import { find, read, REPOSITORY } from "./lint.ts";

const PAGES = find("*.md", "{archive,deploy,docs,packages,test,tla}/**/*.md");
/** A released migration, whose comments can't follow a page that moves. */
const FROZEN = "sql/schema.sql";
const SOURCES = find(
  "{deploy,packages,scripts,sql,test,tla}/**/*.{ts,tsx,mjs,sol,sql,tla,md,yml,service,conf,sh}",
  "docker-compose.yml",
).filter((file) => ![FROZEN, relative(REPOSITORY, import.meta.filename)].includes(file));

const matches = (text: string, pattern: RegExp): readonly string[] =>
  Array.from(text.matchAll(pattern), ([, found = ""]) => found);
const withoutCodeBlocks = (text: string): string => text.replaceAll(/^ *```[^]*?^ *```/gm, "");

// Each of these three returns paths from the repository's root, with their anchors.

const linksIn = (text: string, file: string): readonly string[] =>
  matches(withoutCodeBlocks(text), /\]\((?![a-z]+:)([^)\s]+)\)/g).map((target) =>
    target.startsWith("#") ? file + target : join(dirname(file), target),
  );

const pagesIn = (text: string): readonly string[] =>
  matches(text, /\b((?:archive|docs)\/[\w/-]+\.md(?:#[\w-]+)?)/g);

const pathsIn = (text: string): readonly string[] =>
  matches(text, /`((?:deploy|docs|packages|scripts|sql|test|tla)\/[^`\s]*)`/g);

/** The anchors that GitHub gives to a page's headings. */
const anchorsOf = (text: string): readonly string[] =>
  matches(withoutCodeBlocks(text), /^#+ (.+)$/gm).map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );

function isBroken(target: string): boolean {
  const [path = "", anchor] = target.split("#");
  if (!existsSync(join(REPOSITORY, path))) return true;
  return anchor !== undefined && !anchorsOf(read(path)).includes(anchor);
}

it.each([
  { what: "relative link or image of a page", files: PAGES, targetsIn: linksIn },
  { what: "page that a source names", files: SOURCES, targetsIn: pagesIn },
  { what: "path that a page names", files: PAGES, targetsIn: pathsIn },
])("every $what exists", ({ files, targetsIn }) => {
  const named = files.flatMap((file) =>
    targetsIn(read(file), file).map((target) => ({ file, target })),
  );
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter(({ target }) => isBroken(target))).toEqual([]);
});

it("the README links every page of the manual", () => {
  const linked = linksIn(read("README.md"), "README.md");
  expect(find("{archive,docs}/**/*.md").filter((page) => !linked.includes(page))).toEqual([]);
});

it("a missing file or anchor is found in each kind of reference", () => {
  const text = `[a](api.md#tokens) [b](GONE.md) [c](api.md#gone) [d](#gone) [e](https://a.example) ![f](gone.png)
    See docs/reference/api.md#tokens, docs/LOST.md and docs/reference/api.md#lost. \`sql/\` \`packages/gone.ts\``;
  const targets = [...linksIn(text, "docs/reference/rules.md"), ...pagesIn(text), ...pathsIn(text)];
  expect(targets.filter(isBroken)).toEqual([
    "docs/reference/GONE.md",
    "docs/reference/api.md#gone",
    "docs/reference/rules.md#gone",
    "docs/reference/gone.png",
    "docs/LOST.md",
    "docs/reference/api.md#lost",
    "packages/gone.ts",
  ]);
});
