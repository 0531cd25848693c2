import type { Hex } from "@quorate/core/ports";
import { decodeText, FILE_BYTES_MAX, type FileProblem, readBytes } from "@quorate/platform/files";
import { KeyError, parsePrivateKey } from "./local-signer.ts";

const CODES: Readonly<Record<FileProblem["kind"], KeyError["code"]>> = {
  missing: "KEY_FILE_UNREADABLE",
  unreadable: "KEY_FILE_UNREADABLE",
  exposed: "KEY_FILE_EXPOSED",
  "too-large": "KEY_INVALID",
  malformed: "KEY_INVALID",
};

/**
 * Reads a private key from a file: 64 hexadecimal digits, with or without 0x and a final line end.
 * The file must be readable by its owner alone.
 * @throws KeyError KEY_FILE_UNREADABLE, KEY_FILE_EXPOSED or KEY_INVALID; none holds the key.
 */
export function readKeyFile(path: string, what = "key file"): Hex {
  const { text } = readSecretFile(path, what, FILE_BYTES_MAX.secret);
  try {
    return parsePrivateKey(text.trim().toLowerCase());
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    throw new KeyError(error.code, `${what} ${path}: ${error.message}`);
  }
}

/** The asynchronous form of `readKeyFile`. */
export async function loadKeyFile(path: string): Promise<Hex> {
  return readKeyFile(path);
}

/**
 * Reads a secret file, which must be readable only by its owner.
 * @throws KeyError KEY_FILE_UNREADABLE, KEY_FILE_EXPOSED, or KEY_INVALID if it is too long or not
 * text
 */
export function readSecretFile(
  path: string,
  what: string,
  bytesMax: number,
): { readonly text: string; readonly bytes: Buffer } {
  // Hide a path that looks like a key. Other tools take the key itself, so a user may pass it by
  // mistake.
  const name = path.replace(/(0x)?[0-9a-f]{64}$/i, "(not shown: its name looks like a key)");
  const refusal = ({ kind, why }: FileProblem): KeyError =>
    new KeyError(CODES[kind], `${what} ${name} ${why}`);
  const bytes = readBytes(path, { bytesMax, isSecret: true });
  if (!bytes.ok) throw refusal(bytes.error);
  const text = decodeText(bytes.value);
  if (!text.ok) throw refusal(text.error);
  return { text: text.value, bytes: bytes.value };
}
