import { mkdir, readdir } from "node:fs/promises";
import { join } from "node:path";
import { DevkitError } from "../errors.ts";
import { runProgram } from "../run-program.ts";
import { type CacheEntry, type FetchOptions, fetchIntoCache, succeeds } from "./cache.ts";

export interface DebianProgram {
  readonly name: string;
  readonly packages: readonly string[];
  /** The directory that the packages are unpacked into, in place of `/`. */
  readonly directory: string;
  readonly verify: CacheEntry["verify"];
}

/**
 * Unpacks packages of Debian or Ubuntu into the cache, with those dependencies that the system lacks.
 * It needs no root and installs nothing. apt verifies the archive's signatures.
 */
export async function fetchFromDebian(
  { name, packages, directory, verify }: DebianProgram,
  options: FetchOptions = {},
): Promise<void> {
  const { signal } = options;
  if (!(await succeeds(runProgram("apt-get", ["--version"]))))
    throw new DevkitError("FETCH_FAILED", "this system has no apt-get");
  const download = async (draft: string): Promise<string> => {
    await downloadPackages(packages, draft, signal);
    const unpacked = join(draft, "unpacked");
    for (const file of await readdir(draft))
      if (file.endsWith(".deb"))
        await runProgram("dpkg-deb", ["-x", join(draft, file), unpacked], { signal });
    return unpacked;
  };
  await fetchIntoCache({ title: `${name} with apt-get`, directory, download, verify }, options);
}

async function downloadPackages(
  packages: readonly string[],
  draft: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const settings = [
    // As root, apt would drop to a user that cannot write here, and complain.
    ...(process.getuid?.() === 0 ? ["APT::Sandbox::User=root"] : []),
    // Disable apt's lock, which is not needed because nothing is installed.
    "Debug::NoLocking=1",
    `Dir::Cache=${draft}`,
    `Dir::Cache::Archives=${draft}`,
  ].flatMap((setting) => ["-o", setting]);
  const apt = (...args: string[]): Promise<string> =>
    runProgram("apt-get", [...settings, ...args], { cwd: draft, signal });
  const fetch = ["install", "--download-only", "--reinstall", "--no-install-recommends", "--yes"];
  if (await succeeds(apt(...fetch, ...packages))) return;
  // A fresh machine has no package lists, and an old one has stale lists. Fetching them
  // into a directory of our own needs no root and leaves the system's alone.
  const lists = join(draft, "lists");
  await mkdir(join(lists, "partial"), { recursive: true });
  await apt("-o", `Dir::State::Lists=${lists}`, "update");
  await apt("-o", `Dir::State::Lists=${lists}`, ...fetch, ...packages);
}
