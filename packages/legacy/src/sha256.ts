import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { type Bytes32, parseBytes32, unwrap, whyUnreadable } from "@quorate/core";
import { MigrationError } from "./errors.ts";

/**
 * The SHA-256 of a file's content.
 * @throws MigrationError naming the file
 */
export async function sha256OfFile(path: string): Promise<Bytes32> {
  const hash = createHash("sha256");
  try {
    for await (const chunk of createReadStream(path)) hash.update(chunk);
  } catch (cause) {
    throw new MigrationError(`${path} ${whyUnreadable(cause, process.getuid?.())}`, { cause });
  }
  return unwrap(parseBytes32(`0x${hash.digest("hex")}`));
}
