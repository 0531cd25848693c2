import { open, readFile, rename, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";

/**
 * Writes a file anew. It keeps its owner and who may read it; one that was not there is for its owner alone. A crash leaves
 * the old content or the new one, and what was resolved stays.
 */
export async function replaceFile(path: string, text: string | Iterable<string>): Promise<void> {
  const present = await stat(path).catch(() => null);
  await using fresh = await open(`${path}.new`, "w", 0o600);
  await fresh.chmod(present?.mode ?? 0o600);
  // Root may work on the files of the user that the processes run as.
  if (present !== null && process.getuid?.() === 0) await fresh.chown(present.uid, present.gid);
  await writeFile(fresh, text);
  await fresh.sync();
  await rename(`${path}.new`, path);
  await using directory = await open(dirname(path), "r");
  await directory.sync();
}

/** A text file's content, empty when there is none. @throws for any other failure */
export async function readExisting(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return "";
    throw error;
  }
}
