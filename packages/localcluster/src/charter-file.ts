import { readFile } from "node:fs/promises";
import { parseCharterFile, type SignedCharter } from "@quorate/core";
import { LocalClusterError } from "./errors.ts";

/**
 * Reads a charter file. Its signatures are not checked.
 * @throws LocalClusterError saying what is wrong with it
 */
export async function readCharterFile(path: string): Promise<SignedCharter> {
  const text = await readFile(path, "utf8").catch(({ code }: NodeJS.ErrnoException) => {
    throw new LocalClusterError(
      code === "ENOENT" ? `there is no charter file ${path}` : `${path} can't be read: ${code}`,
    );
  });
  const parsed = parseCharterFile(text, path);
  if (!parsed.ok) throw new LocalClusterError(parsed.error);
  return parsed.value;
}
