import type { Charter } from "@quorate/core";
import { FILE_BYTES_MAX, loadCharter, readText } from "@quorate/platform/files";
import { CliError, must } from "./failure.ts";

/**
 * Reads a saved file in a line-based format. Trailing whitespace is removed, and every line ends
 * with LF.
 * @param what names the file's kind in the error
 * @throws CliError
 */
export function readSavedText(what: string, file: string): string {
  const text = readText(file, { bytesMax: FILE_BYTES_MAX.document });
  if (!text.ok) throw new CliError(`${what} ${file} ${text.error.why}`);
  const lines = text.value.trimEnd().split(/\r\n|\r|\n/);
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

/**
 * Reads a charter file without verifying its signatures.
 * @throws CliError
 */
export const readCharterFile = async (file: string): Promise<Charter> =>
  must(loadCharter(file)).charter;
