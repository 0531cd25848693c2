// Other projects' contracts. They are no dependency: the test that runs against them fetches them.

import { access } from "node:fs/promises";
import { join } from "node:path";
import { CACHE_DIR, fetchIntoCache, succeeds } from "../../packages/devkit/src/fetch/cache.ts";
import { packFromNpm } from "../../packages/devkit/src/fetch/npm.ts";
import { runProgram } from "../../packages/devkit/src/run-program.ts";

export interface ForeignPackage {
  readonly name: string;
  readonly version: string;
  /** As `npm view NAME@VERSION dist.integrity` prints it. */
  readonly integrity: string;
}

/** Resolves to the folder of an npm package in `.cache`. It fetches no dependency, and runs no script. */
export async function fetchForeign({ name, version, integrity }: ForeignPackage): Promise<string> {
  const spec = `${name}@${version}`;
  const entry = {
    title: `${spec} with npm`,
    directory: join(CACHE_DIR, "foreign", spec.replace("/", "+")),
    download: async (draft: string) => {
      const archive = await packFromNpm(spec, integrity, draft);
      await runProgram("tar", ["-xzf", archive, "--no-same-owner", "-C", draft]);
      return join(draft, "package");
    },
    verify: (directory: string) => access(join(directory, "package.json")),
  };
  if (!(await succeeds(entry.verify(entry.directory)))) await fetchIntoCache(entry, {});
  return entry.directory;
}
