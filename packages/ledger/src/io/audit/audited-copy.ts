import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { AbortOptions, LedgerFiles } from "@quorate/core/ports";
import { type AuditOptions, type AuditReport, auditWithIndex } from "../../audit.ts";
import type { Crypto } from "../../fold.ts";
import { tileIn } from "../../memory-store.ts";
import { cutTile } from "../../tlog/tiles.ts";
import { createLedgerDirectory } from "../directory.ts";
import { openAuditIndex } from "./index-file.ts";
import { ensureFile, makeDirectory } from "@quorate/platform/files";

const INDEX = "audit.sqlite";
/** Fetched files wait in this folder until the audit has passed. */
const INCOMING = "incoming";
const CHECKPOINT = "checkpoint";

/**
 * Audits the entries that the auditor's local copy does not have yet, and adds them to the copy if
 * they pass. A copy without an index, or a new or empty folder, gets a full audit.
 *
 * Tiles are stored first, then the checkpoint, then the index. So after a crash the folder is still
 * a complete ledger, and at worst its index lags.
 * @param options `since` is replaced by the copy, once the copy has a checkpoint
 * @throws if the folder holds something other than an audit's copy, or can't be written
 */
export async function auditIntoCopy(
  source: LedgerFiles,
  directory: string,
  options: AuditOptions,
  crypto: Crypto,
): Promise<AuditReport> {
  makeDirectory(directory);
  const names = await readdir(directory);
  if (names.includes("head.json"))
    throw new Error(`${directory} is a node's own ledger: name another folder for the copy`);
  const hasCheckpoint = names.includes(CHECKPOINT);
  if (names.length > 0 && !hasCheckpoint && !names.includes(INDEX))
    throw new Error(
      `${directory} is no audit's copy of a ledger: name a folder that an earlier audit has written, or a new folder`,
    );

  using index = openAuditIndex(join(directory, INDEX));
  const incoming = join(directory, INCOMING);
  await rm(incoming, { recursive: true, force: true });
  const ended = new AbortController();
  try {
    const since = hasCheckpoint ? createLedgerDirectory(directory) : options.since;
    const files = keeping(source, incoming, ended.signal);
    const { report, progress } = await auditWithIndex(files, index, { ...options, since }, crypto);
    if (progress === null) return report;
    await moveIntoCopy(incoming, directory);
    index.commit(progress);
    return report;
  } finally {
    ended.abort();
    await rm(incoming, { recursive: true, force: true });
  }
}

/**
 * Wraps `source` to save each file on its first read and serve later reads from disk, so that the
 * saved bytes are the verified ones.
 */
function keeping(source: LedgerFiles, directory: string, ended: AbortSignal): LedgerFiles {
  return {
    name: source.name,
    read: async (path, options) => {
      const file = join(directory, path);
      const bytes = existsSync(file) ? null : await readExactly(source, path, options);
      // Stop if the audit has ended, because a prefetch may finish after the cleanup. The code
      // below is synchronous, because concurrent reads may write the same file.
      ended.throwIfAborted();
      if (existsSync(file)) return readFileSync(file);
      if (bytes === null) return null;
      makeDirectory(dirname(file));
      ensureFile(file, 0o666);
      writeFileSync(file, bytes, { flush: true });
      return bytes;
    },
  };
}

/**
 * Reads a ledger file. If the source lacks a partial tile, this reads the full tile and truncates
 * it, because the entries beyond the checkpoint are unverified.
 */
async function readExactly(
  source: LedgerFiles,
  path: string,
  options?: AbortOptions,
): Promise<Uint8Array | null> {
  const bytes = await source.read(path, options);
  const named = tileIn(path);
  if (bytes !== null || named === null || named.full === path) return bytes;
  const full = await source.read(named.full, options);
  return full && cutTile(named.tile, full);
}

async function moveIntoCopy(incoming: string, directory: string): Promise<void> {
  const entries = await readdir(incoming, { withFileTypes: true });
  for (const { name } of entries.filter((entry) => entry.isDirectory()))
    await moveTiles(join(incoming, name), join(directory, name));
  await syncFolder(directory);
  for (const { name } of entries.filter((entry) => entry.isFile()))
    await rename(join(incoming, name), join(directory, name));
  await syncFolder(directory);
}

/**
 * Moves new tiles into the copy, never replacing an existing one. Deletes the partial tiles that a
 * full tile supersedes.
 */
async function moveTiles(from: string, to: string): Promise<void> {
  makeDirectory(to);
  const entries = await readdir(from, { withFileTypes: true });
  for (const entry of entries) {
    const target = join(to, entry.name);
    if (entry.isDirectory()) await moveTiles(join(from, entry.name), target);
    else if (!existsSync(target)) await rename(join(from, entry.name), target);
  }
  await syncFolder(to);
  for (const { name } of entries.filter((entry) => entry.isFile()))
    await rm(join(to, `${name}.p`), { recursive: true, force: true });
}

async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path, "r");
  await folder.sync();
}
