import { statSync } from "node:fs";
import { hexToBytes } from "@quorate/core";
import { FILE_BYTES_MAX } from "../files/limits.ts";
import { readText } from "../files/read-file.ts";

/** A file that a setting names could not be used. The message never includes the file's content. */
export class SettingFileError extends Error {
  override readonly name = "SettingFileError";
  readonly code = "SETTING_FILE";
}

/**
 * Reads a secret from a file that only its owner may read.
 * @throws SettingFileError naming the file and what to do
 */
export function readSecret(path: string, what: string): string {
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.secret, isSecret: true });
  if (!text.ok) throw new SettingFileError(`${what} ${path} ${text.error.why}`);
  return text.value.trim();
}

/** An Ed25519 seed, from a file that only its owner may read. @throws SettingFileError */
export function readSeed(file: string): Uint8Array {
  return parseSeed(readSecret(file, "key file"), file);
}

/** The seed in a key file's content, with or without 0x. @throws SettingFileError */
export function parseSeed(content: string, file: string): Uint8Array {
  const text = content.trim().replace(/^0x/i, "");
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
  const text = readText(path, { bytesMax: FILE_BYTES_MAX.document });
  if (!text.ok) throw new SettingFileError(`${what} ${path} ${text.error.why}`);
  const { mode, uid } = statSync(path);
  return { mode, uid, text: text.value };
}
