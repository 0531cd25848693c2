import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "./program.ts";

/** One line of a recipe, with its continuations and its comment. */
export type Line = string;

const PAGES = ["docs/operate/trustee.md", "docs/operate/other-setups.md"];

function sectionOf(heading: string): string {
  const sections = PAGES.flatMap((page) => readFileSync(join(ROOT, page), "utf8").split(/^## /m));
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  assert(section !== undefined, `none of ${PAGES.join(", ")} has a section "${heading}"`);
  return section;
}

/** The shell blocks under a heading of these pages, each as its lines. */
export const recipe = (heading: string) => blocksOf(sectionOf(heading));

/** The block under "systemd" whose paragraph begins with this name. */
export function systemdRecipe(name: string): readonly Line[] {
  const [block] = blocksOf(sectionOf("systemd").split(`\n\n${name}`)[1] ?? "");
  assert(block !== undefined, `the manual has no recipe "${name}" for systemd`);
  return block;
}

function blocksOf(section: string): readonly (readonly Line[])[] {
  return [...section.matchAll(/^```sh\n([^]*?)\n```/gm)].map(([, block = ""]) =>
    block.replaceAll(/\\\n\s*/g, "").split("\n"),
  );
}

/** A line that chains commands counts as several. */
export const countCommands = (lines: readonly Line[]): number =>
  lines.flatMap((line) => line.replace(/\s#.*/, "").split(/&&|\|\||[;|]/)).length;
