import { closeSync, fstatSync, openSync, readFileSync } from "node:fs";
import { hexToBytes, isExposed, whyUnreadable } from "@quorate/core";

/** A file that the settings name could not be used. Its message never holds any of its content. */
export class SettingFileError extends Error {
  override readonly name = "SettingFileError";
  readonly code = "SETTING_FILE";
}

/**
 * Reads a secret from a file that only its owner may read.
 * @throws SettingFileError naming the file and what to do
 */
export function readSecret(path: string, what: string): string {
  const { text, ...file } = readSettingFile(path, what);
  if (isExposed(file, process.getuid?.()))
    throw new SettingFileError(`${what} ${path} can be read by others: run chmod 600 ${path}`);
  return text.trim();
}

/** An Ed25519 seed, from a file that only its owner may read. @throws SettingFileError */
export function readSeed(file: string): Uint8Array {
  const text = readSecret(file, "key file");
  if (/^[0-9a-fA-F]{64}$/.test(text)) return hexToBytes(text);
  throw new SettingFileError(
    `key file ${file} must hold 64 hexadecimal digits (its content is not shown)`,
  );
}

/** Reads a file that holds no secret. @throws SettingFileError */
export function readSettingFile(
  path: string,
  what: string,
): { readonly mode: number; readonly uid: number; readonly text: string } {
  try {
    const file = openSync(path, "r");
    try {
      const { mode, uid } = fstatSync(file);
      return { mode, uid, text: readFileSync(file, "utf8") };
    } finally {
      closeSync(file);
    }
  } catch (error) {
    throw new SettingFileError(`${what} ${path} ${whyUnreadable(error, process.getuid?.())}`);
  }
}
