import type { Charter } from "@quorate/core";
import { FILE_BYTES_MAX, loadCharter, readText } from "@quorate/files";
import { CliError, must } from "./failure.ts";

/**
 * The text of a saved file whose format has lines, each of which ends with LF.
 * @param what names the file's kind in the error
 * @throws CliError
 */
export function readSavedText(what: string, file: string): string {
  const text = readText(file, { bytesMax: FILE_BYTES_MAX.document });
  if (!text.ok) throw new CliError(`${what} ${file} ${text.error.why}`);
  const lines = text.value.trimEnd().split(/\r\n|\r|\n/);
  return lines.map((line) => `${line.trimEnd()}\n`).join("");
}

/** Its signatures are not checked. @throws CliError */
export const readCharterFile = async (file: string): Promise<Charter> =>
  must(loadCharter(file)).charter;
