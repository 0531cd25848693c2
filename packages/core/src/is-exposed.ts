/**
 * Whether a file with a secret can be read by others than its reader. A secret that a container is given belongs to root, and
 * is read through a group that only the container has; that group may read it.
 * @param file its permission bits and its owner's user id
 * @param ownUid of this process; undefined where users have no numbers
 */
export function isExposed(
  { mode, uid }: { readonly mode: number; readonly uid: number },
  ownUid: number | undefined,
): boolean {
  const forOthers = uid === 0 && ownUid !== 0 ? 0o037 : 0o077;
  return (mode & forOthers) !== 0;
}

/** Ends a sentence that begins with a file's name: why it could not be opened, and the remedy. */
export function whyUnreadable(error: unknown, ownUid: number | undefined): string {
  const code = error instanceof Error && "code" in error ? String(error.code) : "unknown";
  if (code === "ENOENT") return "does not exist";
  const remedy = `: this process runs as uid ${ownUid}. Run it as the file's owner, or run chown ${ownUid} on the file and its directory`;
  return `can't be read (${code})${code === "EACCES" ? remedy : ""}`;
}
