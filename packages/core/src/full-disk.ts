/** The only advice for a full disk. The files on it are intact, and moving one aside loses data. */
export const FULL_DISK_ADVICE = "the disk is full. Free some space, and keep this file";

/** A file system may refuse writes while it still reports a few free blocks. */
const FREE_BYTES_MIN = 2 ** 20;

/** Whether a file system, as `statfs` describes it, has no room for more data or for another file. */
export function hasNoRoom(
  space: Readonly<Record<"bavail" | "bsize" | "files" | "ffree", number>>,
): boolean {
  // File systems without a limit on files report 0 for both numbers.
  const hasNoInode = space.files > 0 && space.ffree === 0;
  return hasNoInode || space.bavail * space.bsize < FREE_BYTES_MIN;
}

/** Whether a system call has failed because the file system, or the user's quota on it, is full. */
export function isFullDisk(error: unknown): boolean {
  return (
    error instanceof Error &&
    "code" in error &&
    (error.code === "ENOSPC" || error.code === "EDQUOT")
  );
}

/**
 * Adds the file and the advice to the error of a full disk. Other errors are returned unchanged.
 * @param file the file's name in messages, and its path
 */
export function explainFullDisk(file: string, error: unknown): unknown {
  if (!isFullDisk(error)) return error;
  return new Error(`${file} can't be written: ${FULL_DISK_ADVICE}`, { cause: error });
}
