import { existsSync } from "node:fs";
import { lstat, mkdir, mkdtemp, readdir, rename, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join } from "node:path";
import { DevkitError } from "../errors.ts";
import type { Cancellable } from "../wait-until.ts";

const PROGRESS_INTERVAL_MS = 3_000;
/** A temporary download folder older than this was left by a killed process, and is deleted. */
const DRAFT_AGE_MS_MAX = 24 * 3_600_000;
const DRAFT_PREFIX = "download-";

/**
 * The folder of the installed bundles. The bundler defines this constant only for an installed
 * release.
 */
declare const INSTALLED_IN: string | undefined;

/**
 * The folder for downloads and other files that can be recreated. An installed release uses the
 * user's cache folder, and a checkout uses its own `.cache`.
 */
export const CACHE_DIR: string =
  typeof INSTALLED_IN === "string"
    ? userCacheDir()
    : join(import.meta.dirname, "../../../../../.cache");

function userCacheDir(): string {
  const chosen = process.env["XDG_CACHE_HOME"] ?? "";
  if (isAbsolute(chosen)) return join(chosen, "quorate");
  try {
    // Force an absolute path. With an empty HOME, the path would be relative, and programs would
    // run from the working directory.
    return join("/", homedir(), ".cache", "quorate");
  } catch {
    // A container's user may have no home directory. Don't fail yet: only a download needs the
    // cache, and its error explains what to do.
    return "/nonexistent/.cache/quorate";
  }
}

export interface FetchOptions extends Cancellable {
  /** Receives a progress message when a download starts, every few seconds, and when it ends. */
  readonly onProgress?: (line: string) => void;
}

export interface CacheEntry {
  /** Names the download in messages, such as "etcd with apt-get". */
  readonly title: string;
  readonly directory: string;
  /**
   * Downloads and unpacks into the temporary folder `draft`. Resolves to the folder that is then
   * renamed to `directory`.
   */
  readonly download: (draft: string) => Promise<string>;
  /** Rejects if the programs in a folder are missing or do not run. */
  readonly verify: (directory: string) => Promise<unknown>;
}

/**
 * Downloads an entry into the cache atomically, replacing a damaged copy. Several processes may
 * fetch the same entry at once.
 */
export async function fetchIntoCache(entry: CacheEntry, options: FetchOptions): Promise<void> {
  const { onProgress } = options;
  const draft = await makeDraft(dirname(entry.directory));
  const startedMs = performance.now();
  const seconds = (): number => Math.round((performance.now() - startedMs) / 1_000);
  onProgress?.(`fetching ${entry.title} into ${entry.directory}`);
  let isDone = false;
  const timer = setInterval(async () => {
    const megabytes = Math.round((await sizeBytesOf(draft)) / 1e6);
    if (!isDone) onProgress?.(`  ${megabytes} MB written after ${seconds()} s`);
  }, PROGRESS_INTERVAL_MS);
  try {
    const unpacked = await entry.download(draft);
    await entry.verify(unpacked);
    await putInPlace(unpacked, entry);
    onProgress?.(`  ${basename(entry.directory)} is ready after ${seconds()} s`);
  } finally {
    isDone = true;
    clearInterval(timer);
    await rm(draft, { recursive: true, force: true, maxRetries: 3 });
  }
}

/** Whether a promise resolves. */
export const succeeds = (attempt: Promise<unknown>): Promise<boolean> =>
  attempt.then(
    () => true,
    () => false,
  );

async function putInPlace(unpacked: string, { directory, verify }: CacheEntry): Promise<void> {
  if (existsSync(directory) && !(await succeeds(verify(directory))))
    await rm(directory, { recursive: true, force: true });
  // If another process finished the same download first, keep its copy, because a server may
  // already be running from it.
  await rename(unpacked, directory).catch(() => verify(directory));
}

async function makeDraft(cache: string): Promise<string> {
  try {
    await mkdir(cache, { recursive: true });
    await removeOldDrafts(cache);
    return await mkdtemp(join(cache, DRAFT_PREFIX));
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const message = `${cache} can't be written (${code}); set XDG_CACHE_HOME to a directory of your own`;
    throw new DevkitError("FETCH_FAILED", message, { cause });
  }
}

async function removeOldDrafts(cache: string): Promise<void> {
  for (const name of await readdir(cache)) {
    if (!name.startsWith(DRAFT_PREFIX)) continue;
    const draft = await lstat(join(cache, name)).catch(() => null);
    if (draft !== null && Date.now() - draft.mtimeMs > DRAFT_AGE_MS_MAX)
      await rm(join(cache, name), { recursive: true, force: true });
  }
}

/**
 * The total size under a path. Errors are ignored, because the download adds and removes files
 * during the scan.
 */
async function sizeBytesOf(path: string): Promise<number> {
  const entry = await lstat(path).catch(() => null);
  if (!entry?.isDirectory()) return entry?.size ?? 0;
  let sizeBytes = 0;
  for (const name of await readdir(path).catch(() => []))
    sizeBytes += await sizeBytesOf(join(path, name));
  return sizeBytes;
}
