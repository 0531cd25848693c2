// An operator often works as root in the directory of a process that runs as another user. That
// user must be able to use the files that root creates there. So Quorate creates files with these
// functions, which give each new one to its directory's owner at once. An existing file keeps its
// owner. For any user but root they act like those of node:fs.

import {
  appendFileSync,
  fchownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { type FileHandle, open, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/**
 * The user to whom root's new files in a directory belong.
 * @returns null unless this process is root, and the directory is another user's
 */
export function ownerOfNewFiles(directory: string): Owner | null {
  if (process.getuid?.() !== 0) return null;
  const status = attempt(() => statSync(directory));
  if (status === undefined || !status.isDirectory() || status.uid === 0) return null;
  // A directory that all users can write, such as /tmp, gives its owner no claim to their keys.
  return (status.mode & 0o002) === 0 ? { uid: status.uid, gid: status.gid } : null;
}

/** Call this with a path that the caller has just created in another way, such as by `copyFile`. */
export function giveToOwner(path: string, owner = ownerOfNewFiles(dirname(path))): void {
  if (owner !== null) attempt(() => lchownSync(path, owner.uid, owner.gid));
}

/** Creates an empty file, unless the path exists. */
export function ensureFile(path: string, mode = 0o600): void {
  const owner = heirOf(path);
  if (owner === null) return appendFileSync(path, "", { mode });
  writeFileSync(path, "", { flag: "ax", mode });
  giveToOwner(path, owner);
}

/** Opens a file for writing, and creates or empties it. With `wx` it must not exist yet. */
export async function openForWriting(
  path: string,
  flag: "w" | "wx",
  mode = 0o666,
): Promise<FileHandle> {
  const owner = heirOf(path);
  // An exclusive open follows no link, so the directory's owner can't redirect it to another file.
  const file = await open(path, owner === null ? flag : "wx", mode);
  if (owner !== null) attempt(() => fchownSync(file.fd, owner.uid, owner.gid));
  return file;
}

export interface SaveOptions {
  readonly flag?: "w" | "wx";
  readonly mode?: number;
  /** Whether to sync the content to the disk. */
  readonly flush?: boolean;
}

/** Writes a whole file in place. `replaceFile` does that atomically. */
export async function saveFile(
  path: string,
  content: string | Uint8Array,
  { flag = "w", mode, flush }: SaveOptions = {},
): Promise<void> {
  await using file = await openForWriting(path, flag, mode);
  await writeFile(file, content);
  if (flush) await file.sync();
}

/**
 * Creates a directory and its missing parents.
 * @returns the highest directory that it has created, or undefined if the path existed
 */
export function makeDirectory(path: string, mode = 0o777): string | undefined {
  const highest = mkdirSync(path, { recursive: true, mode });
  if (highest === undefined) return undefined;
  const parent = dirname(resolve(highest));
  const owner = ownerOfNewFiles(parent);
  for (let made = resolve(path); made.length > parent.length; made = dirname(made))
    giveToOwner(made, owner);
  return highest;
}

/** The user who gets the file at a path. Null if it exists already, or stays this process's. */
function heirOf(path: string): Owner | null {
  const owner = ownerOfNewFiles(dirname(path));
  return owner !== null && attempt(() => lstatSync(path)) === undefined ? owner : null;
}

/** Some file systems let root change no owner. `doctor` then reports the file. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
