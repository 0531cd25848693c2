// An operator often works as root in the directory of a process that runs as another user. That
// user must be able to use the files that root creates there.

import { existsSync, lchownSync, lstatSync, readdirSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** File times come from the kernel's coarse clock, which lags by up to 10 ms. */
const CLOCK_LAG_MS = 20;

/**
 * The user to whom root's new files in a directory belong.
 * @returns null unless this process is root, and the directory is another user's
 */
export function ownerOfNewFiles(directory: string): Owner | null {
  if (process.getuid?.() !== 0) return null;
  const status = attempt(() => statSync(directory));
  return status?.isDirectory() ? heirOf(status) : null;
}

/** A directory that all users can write, such as /tmp, gives its owner no claim to their keys. */
function heirOf({ uid, gid, mode }: Stats): Owner | null {
  return uid === 0 || (mode & 0o002) !== 0 ? null : { uid, gid };
}

/**
 * Tracks the files that root creates from now on, and gives each to its directory's owner. Older
 * files keep their owners. It does nothing unless this process is root.
 */
export class NewFiles implements Disposable {
  readonly #sinceMs = Date.now() - CLOCK_LAG_MS;
  /** Each path with the owner that it had as a directory, because a rename may replace it. */
  readonly #places: readonly { readonly path: string; readonly former: Owner | null }[];

  /**
   * @param paths files and directories, which need not exist yet. Each also stands for the names
   * beside it with another extension, as `relay.db` does for `relay.db-wal`
   */
  constructor(paths: readonly string[]) {
    const tracked = process.getuid?.() === 0 ? paths : [];
    this.#places = tracked
      .map((path) => firstMissing(resolve(path)))
      .map((path) => ({ path, former: ownerOfNewFiles(path) }));
  }

  /** Idempotent, and never throws: `doctor` reports a file whose owner could not be changed. */
  handOver(): void {
    for (const { path, former } of this.#places) {
      const directory = dirname(path);
      const owner = ownerOfNewFiles(directory);
      this.#give(path, former ?? owner);
      // The path may be a link, or root's directory with a folder for each process.
      this.#giveEntries(path, ownerOfNewFiles(path));
      if (owner === null) continue;
      const related = namesIn(directory).filter((name) => stemOf(name) === stemOf(basename(path)));
      for (const name of related) this.#give(join(directory, name), owner);
    }
  }

  [Symbol.dispose](): void {
    this.handOver();
  }

  #giveEntries(directory: string, owner: Owner | null): void {
    for (const name of namesIn(directory)) {
      const path = join(directory, name);
      const heir = this.#give(path, owner);
      if (heir !== null) this.#giveEntries(path, heir);
    }
  }

  /** @returns the owner of new files below the path, if it is a directory. Links are not followed */
  #give(path: string, owner: Owner | null): Owner | null {
    return (
      attempt(() => {
        if (owner !== null && this.#isNew(lstatSync(path))) lchownSync(path, owner.uid, owner.gid);
        const status = lstatSync(path);
        return status.isDirectory() ? heirOf(status) : null;
      }) ?? null
    );
  }

  #isNew({ uid, gid, mode, birthtimeMs, ctimeMs }: Stats): boolean {
    // A secret that root shares with a group would count as exposed under any other owner.
    const isShared = gid !== 0 && (mode & 0o077) === 0o040;
    return uid === 0 && !isShared && (birthtimeMs || ctimeMs) >= this.#sinceMs;
  }
}

/** The highest directory that must be created for a path, or else the path itself. */
function firstMissing(path: string): string {
  return existsSync(dirname(path)) ? path : firstMissing(dirname(path));
}

const stemOf = (name: string): string => name.replace(/(?<=.)\..*/, "");

const namesIn = (directory: string): readonly string[] =>
  attempt(() => readdirSync(directory)) ?? [];

/** Files vanish while a process runs, and some file systems have no owners. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
