// Other projects' contracts and programs. They are not dependencies: the test that needs one fetches it.

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { access, cp, mkdir, mkdtemp, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, delimiter, dirname, join } from "node:path";
import { CACHE_DIR, fetchIntoCache, succeeds } from "../../packages/dev/src/servers/fetch/cache.ts";
import { packFromNpm } from "../../packages/dev/src/servers/fetch/npm.ts";
import { runProgram } from "../../packages/dev/src/servers/run-program.ts";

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

/**
 * Installs what a folder's package-lock.json pins into `.cache`, once. It runs no script.
 * @param files further files of the project, by name
 * @returns the project's folder
 */
export async function installLocked(
  folder: string,
  files: Readonly<Record<string, string>> = {},
): Promise<string> {
  const lock = await readFile(join(folder, "package-lock.json"));
  const hash = createHash("sha256").update(lock).digest("hex");
  const project = join(CACHE_DIR, `${basename(folder)}-${hash.slice(0, 16)}`);
  if (existsSync(project)) return project;
  await mkdir(CACHE_DIR, { recursive: true });
  const draft = await mkdtemp(`${project}-`);
  for (const name of ["package.json", "package-lock.json"])
    await cp(join(folder, name), join(draft, name));
  for (const [name, text] of Object.entries(files)) await writeFile(join(draft, name), text);
  // On an older Node, npm leaves out the optional packages that need a newer one.
  const env = { ...process.env, PATH: dirname(process.execPath) + delimiter + process.env["PATH"] };
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"];
  await runProgram("npm", ["ci", ...flags], { cwd: draft, env });
  try {
    await rename(draft, project);
  } catch (error) {
    // Another test file may have installed the same project meanwhile.
    if (!existsSync(project)) throw error;
    await rm(draft, { recursive: true });
  }
  return project;
}
