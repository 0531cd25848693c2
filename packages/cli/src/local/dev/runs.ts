import { existsSync } from "node:fs";
import { readdir, readlink, rm, symlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { CliError } from "../../shell/failure.ts";
import { ownPathsOf } from "./run-files.ts";
import { readState } from "./state.ts";
import { makeDirectory } from "@quorate/platform/files";

// The directory of `dev up` holds the state file, a link to the last run, and every run until
// `dev clean`. A run is a folder with a cluster's files and its servers' data.

/** The name that `beginRun` gives a run: the time in ms, and the supervisor's process id. */
const RUN_NAME = /^run-\d{13}-\d+$/;
const LAST_RUN_LINK = "current";
const SUPERVISOR_LOG = "supervisor.log";
const CHAIN_FILE = "chain.json";

export const chainFileOf = (run: string): string => join(run, CHAIN_FILE);
export const supervisorLogOf = (directory: string): string => join(directory, SUPERVISOR_LOG);

/** The paths of the runs in the directory, oldest first, unless only the user's files are left. */
export async function runsIn(directory: string): Promise<string[]> {
  const entries = existsSync(directory) ? await readdir(directory, { withFileTypes: true }) : [];
  const runs = entries.filter((entry) => entry.isDirectory() && RUN_NAME.test(entry.name));
  const paths: string[] = [];
  for (const run of runs.map(({ name }) => join(directory, name)))
    if ((await ownPathsOf(run)).length > 0) paths.push(run);
  return paths.toSorted();
}

/** @throws CliError if the directory has other content, and `dev up` has never used it */
export async function requireOwnDirectory(directory: string): Promise<void> {
  if (!existsSync(directory) || (await readState(directory)) !== null) return;
  const hasLink = (await linkedRun(directory)) !== null;
  const isOurs = (name: string): boolean =>
    RUN_NAME.test(name) ||
    name.startsWith("state.json") ||
    name === SUPERVISOR_LOG ||
    (name === LAST_RUN_LINK && hasLink);
  const foreign = (await readdir(directory)).find((name) => !isOurs(name));
  if (foreign !== undefined)
    throw new CliError(
      `${directory} holds something else (${foreign}); choose another directory with --dir`,
    );
}

/** Creates a new run's folder, so that no stale data is reused. */
export async function beginRun(directory: string): Promise<string> {
  const run = join(directory, `run-${Date.now()}-${process.pid}`);
  makeDirectory(run);
  return run;
}

/** Gives the run a path that scripts can rely on. It fails if the user has taken that name. */
export async function linkAsCurrent(directory: string, run: string): Promise<void> {
  await removeLink(directory);
  await symlink(basename(run), join(directory, LAST_RUN_LINK));
}

/**
 * Whether the run's keys were used on a chain of `--rpc`, where they may own real ether. A run with
 * its own Anvil has that server's log.
 */
export const mayOwnEther = (run: string): boolean =>
  existsSync(join(run, "cluster")) && !existsSync(join(run, "servers", "anvil.log"));

/** Deletes the files that lead to the last run. */
export async function forgetLastRun(directory: string): Promise<void> {
  await removeLink(directory);
  for (const name of [SUPERVISOR_LOG, "state.json"])
    await rm(join(directory, name), { force: true });
}

async function linkedRun(directory: string): Promise<string | null> {
  const target = await readlink(join(directory, LAST_RUN_LINK)).catch(() => "");
  return RUN_NAME.test(target) ? target : null;
}

async function removeLink(directory: string): Promise<void> {
  if ((await linkedRun(directory)) !== null) await rm(join(directory, LAST_RUN_LINK));
}
