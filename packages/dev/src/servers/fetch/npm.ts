import { createHash } from "node:crypto";
import { chmod, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { DevkitError } from "../errors.ts";
import { runProgram } from "../run-program.ts";
import { CACHE_DIR, type FetchOptions, fetchIntoCache, succeeds } from "./cache.ts";

/** A program that the npm registry has as one package for each platform, in the file `bin/NAME`. */
export interface NpmProgram {
  readonly name: string;
  readonly version: string;
  /**
   * The npm package for each platform, keyed by Node's platform and architecture, such as
   * "linux-x64".
   */
  readonly builds: Readonly<Record<string, NpmBuild>>;
}

interface NpmBuild {
  readonly package: string;
  /** The package's pinned hash, as `npm view PACKAGE@VERSION dist.integrity` prints it. */
  readonly integrity: string;
}

const PLATFORM = `${process.platform}-${process.arch}`;

/** Where `ensureFromNpm` puts the program. */
export function cachedBinary({ name, version }: NpmProgram, cacheDir: string = CACHE_DIR): string {
  return join(cacheDir, `${name}-${version}`, "bin", name);
}

/**
 * Resolves to a program's path in the cache, after fetching it if needed. The user's npm downloads
 * it, so that its registry, proxy and certificates apply.
 */
export async function ensureFromNpm(
  program: NpmProgram,
  options: FetchOptions & { readonly cacheDir?: string } = {},
): Promise<string> {
  const binary = cachedBinary(program, options.cacheDir);
  const entry = {
    title: `${program.name} ${program.version} with npm`,
    directory: join(binary, "../.."),
    download: (draft: string) => download(program, draft, options.signal),
    verify: (directory: string) => runProgram(join(directory, "bin", program.name), ["--version"]),
  };
  if (!(await succeeds(entry.verify(entry.directory)))) await fetchIntoCache(entry, options);
  return binary;
}

async function download(
  { name, version, builds }: NpmProgram,
  draft: string,
  signal: AbortSignal | undefined,
): Promise<string> {
  const build = builds[PLATFORM];
  if (build === undefined)
    throw new DevkitError("FETCH_FAILED", `no build of ${name} is known for ${PLATFORM}`);
  const archive = await packFromNpm(`${build.package}@${version}`, build.integrity, draft, signal);
  const binary = `package/bin/${name}`;
  await runProgram("tar", ["-xzf", archive, "--no-same-owner", "-C", draft, binary], { signal });
  await chmod(join(draft, binary), 0o755);
  return join(draft, "package");
}

/**
 * Downloads an npm package into the temporary folder `draft`, and verifies its pinned hash.
 * Resolves to the archive's path.
 */
export async function packFromNpm(
  spec: string,
  integrity: string,
  draft: string,
  signal?: AbortSignal,
): Promise<string> {
  // Put npm's cache in the temporary folder too, because download progress is measured by that
  // folder's size.
  const places = ["--pack-destination", draft, "--cache", join(draft, "npm")];
  const flags = ["--ignore-scripts", "--no-update-notifier", "--loglevel=error", "--logs-max=0"];
  // Pass --no-dry-run, because an enclosing `npm --dry-run` passes that flag on through the
  // environment.
  await runProgram("npm", ["pack", spec, "--no-dry-run", ...places, ...flags], { signal });
  const archive = join(draft, (await readdir(draft)).find((file) => file.endsWith(".tgz")) ?? "");
  const hash = createHash("sha512").update(await readFile(archive));
  if (`sha512-${hash.digest("base64")}` !== integrity)
    throw new DevkitError(
      "FETCH_FAILED",
      `the registry's ${spec} does not have the pinned hash; check npm's registry setting`,
    );
  return archive;
}
