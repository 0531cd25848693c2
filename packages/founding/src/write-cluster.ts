import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import type { AbortOptions } from "@quorate/core/ports";
import { LocalClusterError } from "./errors.ts";
import type { PlannedFile } from "./planned-file.ts";
import { giveToOwner, makeDirectory, ownerOfNewFiles, saveFile } from "@quorate/platform/files";

/** Keeps the keys out of Git, because the directory may be inside any checkout, under any name. */
const IGNORE_ALL: PlannedFile = { path: ".gitignore", content: "*\n", secret: false };
/**
 * Error codes that mean that the target is a mount point or a link, or that its parent is not
 * writable.
 */
const UNFIT_PLACE = ["EBUSY", "EXDEV", "ENOTDIR", "EROFS", "EACCES", "ENOENT"];

/**
 * Writes a planned cluster or node into a directory that is empty or does not exist. Atomic: the
 * files go into a sibling directory, which is then renamed.
 * @throws LocalClusterError
 */
export async function writeCluster(
  plan: { readonly files: readonly PlannedFile[] },
  directory: string,
  { signal }: AbortOptions = {},
): Promise<void> {
  const target = resolve(directory);
  const notEmpty = new LocalClusterError(
    `${target} is not empty; a cluster's keys are never overwritten. Choose another directory, or remove this one yourself`,
  );
  if (existsSync(target) && (await readdir(target)).length > 0) throw notEmpty;
  const unfinished = `${target}.new-${randomBytes(4).toString("hex")}`;
  try {
    makeDirectory(unfinished);
    // An empty directory that the new one replaces may have another owner than its parent.
    giveToOwner(unfinished, ownerOfNewFiles(target));
    for (const file of [...plan.files, IGNORE_ALL]) {
      signal?.throwIfAborted();
      const path = join(unfinished, file.path);
      makeDirectory(dirname(path));
      await saveFile(path, file.content, { flag: "wx", mode: file.secret ? 0o600 : 0o644 });
    }
    await rename(unfinished, target).catch((error: NodeJS.ErrnoException) => {
      // Another process has filled the directory since the check above.
      throw ["ENOTEMPTY", "EEXIST"].includes(error.code ?? "") ? notEmpty : error;
    });
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    const { code = "" } = error as NodeJS.ErrnoException;
    if (!UNFIT_PLACE.includes(code)) throw error;
    throw new LocalClusterError(
      `${target} can't be created (${code}), because it is first built in its parent directory and then renamed. Name a new directory inside a writable one, such as a folder below a mounted volume`,
    );
  }
}
