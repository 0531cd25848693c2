import { execFile } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { type AppName, type AppPlace, appCommand } from "@quorate/dev/cluster";
import { postgresClientEnvironment } from "@quorate/dev/servers";
import { VERSION } from "@quorate/platform/settings/version";
import { formerEntriesOf, placeIn } from "./former-tree.ts";
import { withoutDev } from "./versions.ts";

/** One version of Quorate, ready to run. */
export interface Release {
  readonly version: string;
  /** The folder with its source. */
  readonly root: string;
  /** Node's arguments that run one of its programs. */
  programOf(app: AppName | "@quorate/cli"): readonly string[];
  /**
   * Imports one of its modules, by the path below `packages`. It may lie elsewhere in that version.
   * @param formerPath for a module that has changed its package, and whose name is not unique
   */
  readonly load: (path: string, formerPath?: string) => Promise<Module>;
}

// oxlint-disable-next-line typescript/no-explicit-any -- its types are those of another commit
type Module = Readonly<Record<string, any>>;

const ROOT = join(import.meta.dirname, "..", "..", "..");
const run = promisify(execFile);

/** This checkout. */
export const CURRENT: Release = {
  version: VERSION,
  root: ROOT,
  programOf: appCommand,
  load: loaderOf(ROOT),
};

/** A version in git history. */
export interface Tag {
  readonly version: string;
  readonly commit: string;
}

export const RELEASES_FILE = join(import.meta.dirname, "..", "releases.json");
/** Oldest first, each with the features that came with it. An upcoming release has no commit. */
export const LISTED: readonly (Tag & { readonly features: readonly string[] })[] = JSON.parse(
  readFileSync(RELEASES_FILE, "utf8"),
);
/** Oldest first. */
export const RELEASED: readonly Tag[] = LISTED.filter(({ commit }) => commit !== null);
export const LATEST: Tag = RELEASED.at(-1);
/** What drills upgrade from, and benchmarks compare with. Right after a freeze, `LATEST` is this checkout's own product. */
export const PREDECESSOR: Tag = RELEASED.findLast(({ version }) => version !== VERSION);

export function releaseOf(version: string): Tag {
  const tag = LISTED.find((one) => one.version === version);
  if (tag === undefined) throw new Error(`${RELEASES_FILE} lists no release ${version}`);
  return tag;
}

/** Whether a release has this version or a later one. */
export function isSince({ version }: Tag | Release, first: string): boolean {
  const index = LISTED.findIndex((one) => one.version === withoutDev(version));
  return index >= LISTED.indexOf(releaseOf(first));
}

/** Whether the feature came with this release or an earlier one. This checkout has every feature. */
export function has(release: Tag | Release, feature: string): boolean {
  const first = LISTED.find(({ features }) => features.includes(feature));
  if (first === undefined) throw new Error(`${RELEASES_FILE} lists no feature ${feature}`);
  return isSince(release, first.version);
}

export const PRECHARTER: Tag = {
  version: "precharter",
  commit: "6650e65a52f413e3c82363a27604646e67763bf4",
};

/** A module that is not at the path is looked for below `test`, and then by its name: in its package, and in all. */
export function findModule(root: string, todaysPath: string, formerPath = todaysPath): string {
  const cwd = join(root, "packages");
  const [path, former] = [todaysPath, formerPath].map((one) => placeIn(root, one));
  const name = basename(path);
  const inPackage = `${former.split("/")[0]}/src/**/${name}`;
  const inTests = `../test/{.,deploy}/${path}`;
  for (const pattern of [path, former, inTests, inPackage, `*/src/**/${name}`]) {
    const [found, ...others] = globSync(pattern, { cwd });
    if (found !== undefined && others.length === 0) return join(cwd, found);
  }
  throw new Error(`${cwd} has no ${path}, and not exactly one other ${name}`);
}

function loaderOf(root: string): Release["load"] {
  return async (path, formerPath) => {
    const entries = formerEntriesOf(root, path);
    if (entries.length === 0) return await import(findModule(root, path, formerPath));
    return Object.assign({}, ...(await Promise.all(entries.map((file) => import(file)))));
  };
}

/** Without its tests, which vitest would find and run. */
const SOURCES = [".", ":!*.test.ts"];
const PROGRAMS = {
  "@quorate/node": "node.cjs",
  "@quorate/submitter": "submitter.cjs",
  "@quorate/cli": "quorate.cjs",
};

/** Builds a release from git history, with its own lock file and bundler. The result is cached. */
export async function buildRelease(tag: Tag, say: (text: string) => void): Promise<Release> {
  const root = await buildOnce(tag, say, async (cwd) => {
    await install(cwd);
    await run(process.execPath, ["scripts/bundle.mjs"], { cwd });
  });
  return {
    version: tag.version,
    root,
    programOf: (app) => [join(root, "dist", PROGRAMS[app])],
    load: loaderOf(root),
  };
}

/**
 * Builds this checkout as a release is built, for a comparison with one. The bundles of `CURRENT` have
 * the compiled code of whatever ran them first, and that can change what a process costs.
 */
export async function buildCurrent(): Promise<Release> {
  await run(process.execPath, ["scripts/bundle.mjs"], { cwd: ROOT });
  return { ...CURRENT, programOf: (app) => [join(ROOT, "dist", PROGRAMS[app])] };
}

/** Builds the pre-charter release, which runs from its source. */
export async function buildPrecharter(say: (text: string) => void): Promise<Release> {
  const root = await buildOnce(PRECHARTER, say, install);
  return {
    version: PRECHARTER.version,
    root,
    programOf: (app) => [
      "--conditions=@quorate/source",
      join(root, "packages", basename(app), "src", "main.ts"),
    ],
    load: loaderOf(root),
  };
}

/** @returns the folder of the build */
async function buildOnce(
  { version, commit }: Tag,
  say: (text: string) => void,
  build: (directory: string) => Promise<void>,
): Promise<string> {
  const root = join(ROOT, ".cache", "releases", commit);
  if (existsSync(root)) return root;
  say(`building ${version} from git history`);
  await mkdir(dirname(root), { recursive: true });
  const draft = await mkdtemp(`${root}-`);
  try {
    await checkOut(commit, draft);
    await build(draft);
    await rename(draft, root);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    // Another process may have built it meanwhile.
    if (!existsSync(root)) throw error;
  }
  return root;
}

export async function checkOut(commit: string, directory: string, paths = SOURCES): Promise<void> {
  const archive = join(directory, "source.tar");
  try {
    await run("git", ["archive", "--output", archive, commit, "--", ...paths], {
      cwd: ROOT,
    });
  } catch (cause) {
    const remedy = "In a shallow clone, run git fetch --unshallow";
    throw new Error(`git can't read commit ${commit}. ${remedy}`, { cause });
  }
  await run("tar", ["-xf", archive], { cwd: directory });
  await rm(archive);
}

async function install(cwd: string): Promise<void> {
  const { findPnpm, installEnv } = createRequire(`${cwd}/`)("./scripts/lib/pnpm.mjs");
  const pnpm = await findPnpm();
  // The install scripts fetch only Node and Anvil. The running Node and this checkout's Anvil are used.
  const args = ["install", "--frozen-lockfile", "--prefer-offline", "--ignore-scripts"];
  await run(pnpm.command, [...pnpm.prefix, ...args], { cwd, env: installEnv });
}

const COMMAND_TIMEOUT_MS = 120_000;
/** Our variables, other than those that locate the servers' programs. */
const SETTING = /^QUORATE_(?!(ETCD|ETCDCTL|PG_BIN)$)/;

/**
 * A release's `quorate`, typed in a folder. It finds configuration and tokens there.
 * @param place a wrapper for the command, and further variables
 */
export function commandLine(release: Release, cwd: string, place: AppPlace = {}) {
  /** Resolves with any exit code. */
  const attempt = async (...words: readonly string[]) => {
    const variables = Object.entries(await postgresClientEnvironment());
    const inherited = Object.fromEntries(variables.filter(([name]) => !SETTING.test(name)));
    const env = { ...inherited, ...place.env };
    const program = [process.execPath, ...release.programOf("@quorate/cli")];
    const [command, ...args] = [...(place.command ?? []), ...program, ...words];
    const running = run(command, args, { cwd, env, timeout: COMMAND_TIMEOUT_MS });
    const { code = 0, stdout, stderr } = await running.catch((failure) => failure);
    return { code, stdout: String(stdout), output: `${stdout}${stderr}`.trim() };
  };
  /** @returns its standard output @throws unless it exits with 0 */
  const succeed = async (...words: readonly string[]) => {
    const { code, stdout, output } = await attempt(...words);
    if (code === 0) return stdout;
    throw new Error(
      `quorate ${words.join(" ")} (${release.version}) exits with ${code}: ${output}`,
    );
  };
  const json = async (...words: readonly string[]) => JSON.parse(await succeed(...words, "--json"));
  return { attempt, run: succeed, json };
}
