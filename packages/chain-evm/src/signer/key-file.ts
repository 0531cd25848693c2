import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { isExposed, whyUnreadable } from "@quorate/core";
import type { Hex } from "@quorate/ports";
import { KeyError, parsePrivateKey } from "./local-signer.ts";

// 0x, 64 digits and a line end fit; a whole other file does not.
const KEY_FILE_BYTES_MAX = 128;

/**
 * Reads a private key from a file: 64 hexadecimal digits, with or without 0x and a final line end.
 * The file must be readable by its owner alone.
 * @throws KeyError KEY_FILE_UNREADABLE, KEY_FILE_EXPOSED or KEY_INVALID; none holds the key.
 */
export async function loadKeyFile(path: string): Promise<Hex> {
  const text = await readSecretFile(path, "key file", KEY_FILE_BYTES_MAX);
  return parsePrivateKey(text.trim());
}

/**
 * Reads a file that others than its owner may not even read.
 * @throws KeyError KEY_FILE_UNREADABLE, KEY_FILE_EXPOSED, or KEY_INVALID when it is too long.
 */
export async function readSecretFile(
  path: string,
  what: string,
  bytesMax: number,
): Promise<string> {
  await using file = await open(path, constants.O_RDONLY).catch((error: unknown) => {
    const why = whyUnreadable(error, process.getuid?.());
    throw new KeyError("KEY_FILE_UNREADABLE", `${what} ${path} ${why}`);
  });
  // Asked of the open file, not of the path: nobody can swap it in between.
  const status = await file.stat();
  if (!status.isFile())
    throw new KeyError("KEY_FILE_UNREADABLE", `${what} ${path} is not a regular file`);
  const mode = status.mode & 0o777;
  if (isExposed({ mode, uid: status.uid }, process.getuid?.())) {
    throw new KeyError(
      "KEY_FILE_EXPOSED",
      `${what} ${path} has mode ${mode.toString(8).padStart(4, "0")}: others than its owner have access. Run: chmod 600 ${path}`,
    );
  }
  if (status.size > bytesMax)
    throw new KeyError("KEY_INVALID", `${what} ${path} is too long: more than ${bytesMax} bytes`);
  return await file.readFile("utf8");
}
