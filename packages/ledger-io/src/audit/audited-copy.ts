import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type AuditOptions,
  type AuditReport,
  auditWithIndex,
  type Crypto,
  tileIn,
} from "@quorate/ledger";
import type { AbortOptions, LedgerFiles } from "@quorate/ports";
import { cutTile } from "@quorate/tlog";
import { createLedgerDirectory } from "../directory.ts";
import { openAuditIndex } from "./index-file.ts";

const INDEX = "audit.sqlite";
/** Fetched files wait in this folder until the audit has passed. */
const INCOMING = "incoming";
const CHECKPOINT = "checkpoint";

/**
 * Audits what a ledger has beyond the auditor's copy, and extends the copy if that passes.
 * A copy without an index, and a new or empty folder, get a full audit.
 *
 * Tiles are stored before the checkpoint, and that before the index. So after a kill the folder
 * is a whole ledger, and its index is at most behind.
 * @param options `since` is replaced by the copy, once that has a checkpoint
 * @throws when the folder holds something else, or can't be written
 */
export async function auditIntoCopy(
  source: LedgerFiles,
  directory: string,
  options: AuditOptions,
  crypto: Crypto,
): Promise<AuditReport> {
  await mkdir(directory, { recursive: true });
  const names = await readdir(directory);
  if (names.includes("head.json"))
    throw new Error(`${directory} is a node's own ledger: name another folder for the copy`);
  const hasCheckpoint = names.includes(CHECKPOINT);
  if (names.length > 0 && !hasCheckpoint && !names.includes(INDEX))
    throw new Error(`${directory} is no audit's copy: name one, or a new folder`);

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

/** Keeps each file as it was first read, so that the kept bytes are the verified ones. */
function keeping(source: LedgerFiles, directory: string, ended: AbortSignal): LedgerFiles {
  return {
    name: source.name,
    read: async (path, options) => {
      const file = join(directory, path);
      const bytes = existsSync(file) ? null : await readExactly(source, path, options);
      // A read ahead may outlast a failed audit. The rest is synchronous, because reads overlap.
      ended.throwIfAborted();
      if (existsSync(file)) return readFileSync(file);
      if (bytes === null) return null;
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, bytes, { flush: true });
      return bytes;
    },
  };
}

/** A server may have only the full tile. Its entries beyond the checkpoint are unverified, so they are cut off. */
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

/** A tile of the copy is never replaced. A full one makes its partial ones unnecessary. */
async function moveTiles(from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true });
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
