import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rename, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { postgresClientEnvironment } from "@quorate/devkit";
import { type AppName, appCommand } from "@quorate/localcluster";
import { VERSION } from "@quorate/settings/version";

/** One version of Quorate, ready to run. */
export interface Release {
  readonly version: string;
  /** The folder with its source. */
  readonly root: string;
  /** Node's arguments that run one of its programs. */
  programOf(app: AppName | "@quorate/cli"): readonly string[];
  /** Imports one of its modules, by the path below `packages`. */
  readonly load: (path: string) => Promise<Module>;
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
  load: (path) => import(join(ROOT, "packages", path)),
};

export const FIRST = { version: "0.1.0", commit: "8294ab888862a030d8047b891b4f5762623a9b7e" };
export const PRECHARTER = {
  version: "precharter",
  commit: "6650e65a52f413e3c82363a27604646e67763bf4",
};

/** Where the first release has the modules that have moved since. */
const PATHS_IN_FIRST: Readonly<Record<string, string>> = {
  "http/src/api-tokens.ts": "telemetry/src/http/api-tokens.ts",
  "ordering/src/application/log-ledger.ts": "ordering/src/log-ledger.ts",
  "ordering/src/storage/state-store.ts": "ordering/src/state-store.ts",
  "ordering/src/application/tally.ts": "ordering/src/tally.ts",
};

/** Without its tests, which vitest would find and run. */
const SOURCES = [
  "package.json",
  "pnpm-*.yaml",
  "tsconfig*.json",
  "packages",
  "scripts",
  "sql",
  "deploy/prometheus",
  ":!*.test.ts",
];
const PROGRAMS = {
  "@quorate/node": "node.cjs",
  "@quorate/submitter": "submitter.cjs",
  "@quorate/cli": "quorate.cjs",
};

/** Builds the first release from git history, with its own lock file and bundler. The result is cached. */
export async function buildFirstRelease(say: (text: string) => void): Promise<Release> {
  const root = await buildOnce(FIRST, SOURCES, say, async (cwd) => {
    await install(cwd);
    await run(process.execPath, ["scripts/bundle.mjs"], { cwd });
  });
  return {
    version: FIRST.version,
    root,
    programOf: (app) => [join(root, "dist", PROGRAMS[app])],
    load: (path) => import(join(root, "packages", PATHS_IN_FIRST[path] ?? path)),
  };
}

/** The same for the pre-charter release, which runs from its source. */
export async function buildPrecharter(say: (text: string) => void): Promise<Release> {
  const sources = [...SOURCES, "docs/openapi*.json", "test/property/evidence-cases.ts"];
  const root = await buildOnce(PRECHARTER, sources, say, install);
  return {
    version: PRECHARTER.version,
    root,
    programOf: (app) => [
      "--conditions=@quorate/source",
      join(root, "packages", basename(app), "src", "main.ts"),
    ],
    load: (path) => import(join(root, "packages", path)),
  };
}

/** @returns the folder of the build */
async function buildOnce(
  { version, commit }: typeof FIRST,
  sources: readonly string[],
  say: (text: string) => void,
  build: (directory: string) => Promise<void>,
): Promise<string> {
  const root = join(ROOT, ".cache", "releases", commit);
  if (existsSync(root)) return root;
  say(`building ${version} from git history`);
  await mkdir(dirname(root), { recursive: true });
  const draft = await mkdtemp(`${root}-`);
  try {
    await checkOut(commit, sources, draft);
    await build(draft);
    await rename(draft, root);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    // Another process may have built it meanwhile.
    if (!existsSync(root)) throw error;
  }
  return root;
}

async function checkOut(
  commit: string,
  sources: readonly string[],
  directory: string,
): Promise<void> {
  const archive = join(directory, "source.tar");
  try {
    await run("git", ["archive", "--output", archive, commit, "--", ...sources], {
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
  // The install scripts fetch only Node and Anvil, and this checkout's are used.
  const args = ["install", "--frozen-lockfile", "--prefer-offline", "--ignore-scripts"];
  await run(pnpm.command, [...pnpm.prefix, ...args], { cwd, env: installEnv });
}

const COMMAND_TIMEOUT_MS = 120_000;
/** Our variables, other than those that locate the servers' programs. */
const SETTING = /^QUORATE_(?!(ETCD|ETCDCTL|PG_BIN)$)/;

/** A release's `quorate`, typed in a folder. It finds configuration and tokens there. */
export function commandLine(release: Release, cwd: string) {
  /** Resolves with any exit code. */
  const attempt = async (...words: readonly string[]) => {
    const variables = Object.entries(await postgresClientEnvironment());
    const env = Object.fromEntries(variables.filter(([name]) => !SETTING.test(name)));
    const args = [...release.programOf("@quorate/cli"), ...words];
    const running = run(process.execPath, args, { cwd, env, timeout: COMMAND_TIMEOUT_MS });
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
