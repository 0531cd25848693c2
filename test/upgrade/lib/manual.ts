// What the user docs show. They are the README, the runbooks, and `docs` without `internals`.

import { globSync } from "node:fs";
import { dirname } from "node:path";
import { textOf } from "./checkout.ts";

/** The etcd keys, SQL views and spans. documented-queries.test.ts holds their page against the code. */
export function* queryNamesOf(root: string): Iterable<string> {
  for (const [, name] of textOf(root, "docs/reference/queries.md").matchAll(/^\| `([^`(]+)/gm))
    yield `query ${name}`;
}

/** Leaves out the shipped files and the checks of `doctor` that the user docs do not show. */
export function documentedIn(root: string, surface: readonly string[]): string[] {
  const pages = globSync(["README.md", "docs/**/*.md", "deploy/runbooks/*.md"], {
    cwd: root,
    exclude: ["docs/internals/**"],
  });
  const manual = pages.map((page) => textOf(root, page)).join("\n");
  const showsFolder = (folder: string) =>
    new RegExp(`${RegExp.escape(folder)}/?[\`)*]`).test(manual);
  const showsFile = (file: string) => manual.includes(file) || showsFolder(dirname(file));
  const showsCheck = (name: string) => {
    const pattern = name
      .split("*")
      .map((part) => RegExp.escape(part))
      .join("\\S+");
    const places = [
      `\`${pattern}\``,
      `^(ok|warn|fail) +${pattern}[ :]`,
      `doctor .*#.*"${pattern}"`,
    ];
    return new RegExp(places.join("|"), "mi").test(manual);
  };
  return surface.filter((line) => {
    const [, kind, name] = /^(package file|doctor check) (.+)/.exec(line) ?? [];
    if (kind === undefined) return true;
    return kind === "package file" ? showsFile(name) : showsCheck(name);
  });
}
