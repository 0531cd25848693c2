// The only writer of a token file that a process may be using.

import { existsSync } from "node:fs";
import { open, realpath, rm } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { type ApiToken, formatTokenList, parseTokenList } from "@quorate/platform/http/api-tokens";
import { CliError, codeOf, messageOf } from "../../shell/failure.ts";
import { readSavedText } from "../../shell/signed-files.ts";
import { saveFile } from "@quorate/platform/files";

/** A command holds the lock for one small write, so a longer wait means that it was killed. */
const LOCK_MS = { timeout: 10_000, poll: 20 };

type Tokens = readonly ApiToken[];

/** @throws CliError if the file is missing or invalid */
export function tokensIn(path: string): Tokens {
  const present = parseTokenList(readSavedText("token file", path));
  if (present.ok) return present.value;
  throw new CliError(`${path} ${present.error}; nothing was changed`);
}

/**
 * Changes a token file under a lock, so that concurrent commands never undo each other.
 * @param change returns the new list, or its argument to leave the file as it is
 * @param options `creates`: treat a missing file as an empty list
 * @returns the list before the change
 * @throws CliError
 */
export async function changeTokens(
  path: string,
  change: (tokens: Tokens) => Tokens | Promise<Tokens>,
  { creates = false } = {},
): Promise<Tokens> {
  const lockFile = `${await realpath(path).catch(() => path)}.lock`;
  await takeLock(lockFile);
  try {
    const isNew = creates && !existsSync(path);
    const before = isNew ? [] : tokensIn(path);
    const after = await change(before);
    if (after === before) return before;
    const text = formatTokenList(after);
    const checked = parseTokenList(text);
    if (!checked.ok) throw new CliError(`${path} ${checked.error}; nothing was changed`);
    await (isNew ? create(path, text) : overwrite(path, Buffer.from(text)));
    return before;
  } finally {
    await rm(lockFile, { force: true });
  }
}

async function takeLock(lockFile: string): Promise<void> {
  for (let waitedMs = 0; waitedMs < LOCK_MS.timeout; waitedMs += LOCK_MS.poll) {
    try {
      return await saveFile(lockFile, "", { flag: "wx", mode: 0o600 });
    } catch (error) {
      if (codeOf(error) !== "EEXIST") throw unwritable(lockFile, error);
    }
    await sleep(LOCK_MS.poll);
  }
  throw new CliError(
    `another command holds ${lockFile}; nothing was changed. If none is running, remove that file and repeat this`,
  );
}

async function create(path: string, text: string): Promise<void> {
  try {
    await saveFile(path, text, { mode: 0o600, flush: true });
  } catch (error) {
    await rm(path, { force: true });
    throw unwritable(path, error);
  }
}

/**
 * Writes in place. A process that reads the file through a link, or through a container's mount of
 * this one file, would not see a replacement, and would keep accepting a revoked token.
 *
 * The old content is written first, padded with spaces to the size that is needed. That changes no
 * token, so a full disk or a size limit stops the command while the old list is still whole.
 */
async function overwrite(path: string, content: Buffer): Promise<void> {
  await using file = await open(path, "r+").catch((error: unknown) => {
    throw unwritable(path, error);
  });
  const old = await file.readFile();
  const write = async (bytes: Buffer): Promise<void> => {
    const padded = Buffer.alloc(Math.max(old.length, content.length), " ");
    bytes.copy(padded);
    for (let at = 0; at < padded.length;)
      at += (await file.write(padded, at, padded.length - at, at)).bytesWritten;
    await file.sync();
  };
  try {
    await write(old);
    await write(content);
  } catch (error) {
    // A copy-on-write file system can refuse the second write too. What counts is the content.
    await write(old).catch(() => {});
    await file.truncate(old.length);
    const { buffer } = await file.read(Buffer.alloc(old.length), 0, old.length, 0);
    if (buffer.equals(old)) throw unwritable(path, error);
    throw new CliError(
      `${path} was only partly written (${messageOf(error)}). It must hold:\n${content.toString()}`,
    );
  }
  await file.truncate(content.length);
}

const unwritable = (path: string, error: unknown): CliError =>
  new CliError(`${path} can't be written (${messageOf(error)}); nothing was changed`);
