import { globSync, readFileSync, statSync } from "node:fs";
import { join, matchesGlob } from "node:path";

import { ROOT } from "./paths.mjs";

/** The checkout's files that the package carries as they are: `files` of package.json, without dist/. */
export function shippedFiles() {
  const { files } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const banned = files.filter((entry) => entry.startsWith("!")).map((entry) => entry.slice(1));
  const wanted = files.filter((entry) => !entry.startsWith("!") && entry !== "dist");
  return globSync([...wanted, ...wanted.map((entry) => `${entry}/**`)], { cwd: ROOT })
    .filter((file) => statSync(join(ROOT, file)).isFile())
    .filter((file) => !banned.some((pattern) => matchesGlob(file, pattern)));
}
