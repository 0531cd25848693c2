import { open, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { explainFullDisk } from "@quorate/core";
import { openForWriting } from "./owners.ts";

type Content = string | Iterable<string | Uint8Array>;

/**
 * Replaces a file atomically, keeping its owner and permissions. A new file is accessible only to
 * its owner, who is the directory's owner if root creates it. A crash leaves either the old or the
 * new content, and the new content is durable once the promise resolves.
 */
export async function replaceFile(path: string, text: Content): Promise<void> {
  try {
    await writeDraft(path, text);
  } catch (error) {
    // The draft of a large file may be what has filled the disk.
    await rm(`${path}.new`, { force: true }).catch(() => {});
    throw explainFullDisk(path, error);
  }
  await rename(`${path}.new`, path);
  await using directory = await open(dirname(path), "r");
  await directory.sync();
}

async function writeDraft(path: string, text: Content): Promise<void> {
  const present = await stat(path).catch(() => null);
  // The draft of an existing file must not belong to the directory's owner even briefly.
  const openDraft = present === null ? openForWriting : open;
  await using fresh = await openDraft(`${path}.new`, "w", 0o600);
  await fresh.chmod(present?.mode ?? 0o600);
  // Keep the owner when root edits a file of the user that the processes run as.
  if (present !== null && process.getuid?.() === 0) await fresh.chown(present.uid, present.gid);
  await writeFile(fresh, text);
  await fresh.sync();
}
