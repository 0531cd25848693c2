import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The relative links of the pages among these files that lead to none of them, as "PAGE: TARGET". */
export function deadLinks(root: string, files: readonly string[]): string[] {
  const exists = (target: string) =>
    files.some((file) => file === target || file.startsWith(join(target, "/")));
  return files
    .filter((file) => file.endsWith(".md"))
    .flatMap((page) => {
      const prose = readFileSync(join(root, page), "utf8").replaceAll(/^ *```[^]*?^ *```/gm, "");
      return Array.from(prose.matchAll(/\]\((?![a-z]+:)([^)\s#]+)[^)\s]*\)/g))
        .map(([, link]) => join(dirname(page), link))
        .filter((target) => !exists(target))
        .map((target) => `${page}: ${target}`);
    });
}
