import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { buffer } from "node:stream/consumers";

import type { ClusterId } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { BackupError, notGood } from "./errors.ts";
import {
  type FileEntry,
  MANIFEST_BYTES_MAX,
  MANIFEST_FILE,
  type Manifest,
  parseManifest,
} from "./manifest.ts";

const SHA256_BYTES = 32;

/**
 * Reads a whole backup and lists all its problems, without any server or network. It detects damage
 * but not tampering: anyone who can write the directory can also write a matching manifest.
 */
export async function verifyBackup(
  path: string,
  { signal }: AbortOptions = {},
): Promise<{ readonly manifest: Manifest | null; readonly problems: readonly string[] }> {
  const directory = resolve(path);
  const manifest = await readManifest(directory);
  if (typeof manifest === "string") return { manifest: null, problems: [manifest] };
  const problems: string[] = [];
  const { etcd, postgres } = manifest;
  for (const entry of [etcd, postgres]) {
    signal?.throwIfAborted();
    const file = join(directory, entry.file);
    const problem =
      (await fileProblem(file, entry)) ??
      (entry === etcd ? await snapshotProblem(file, entry.bytes) : null);
    if (problem !== null) problems.push(`${entry.file}: ${problem}`);
  }
  const named = new Set([MANIFEST_FILE, etcd.file, postgres.file]);
  for (const file of await readdir(directory))
    if (!named.has(file)) problems.push(`${file}: it is not in the manifest`);
  return { manifest, problems };
}

/**
 * Verifies a backup, checks that it belongs to the expected cluster, and returns its manifest.
 * @throws BackupError NOT_GOOD, WRONG_CLUSTER
 */
export async function goodBackup(
  directory: string,
  { clusterId, signal }: AbortOptions & { readonly clusterId?: ClusterId | undefined },
): Promise<Manifest> {
  const { manifest, problems } = await verifyBackup(directory, { signal });
  if (manifest === null || problems.length > 0)
    throw notGood("the backup is not good, and nothing was changed", problems);
  if (clusterId === undefined || clusterId === manifest.clusterId) return manifest;
  const message = `the backup belongs to the cluster ${manifest.clusterId}, not to ${clusterId}; nothing was changed`;
  throw new BackupError("WRONG_CLUSTER", message);
}

async function readManifest(directory: string): Promise<Manifest | string> {
  const path = join(directory, MANIFEST_FILE);
  const info = await stat(path).catch(() => null);
  if (info === null)
    return `${directory} is not a backup, or is incomplete: it has no ${MANIFEST_FILE}`;
  if (info.size > MANIFEST_BYTES_MAX) return `${MANIFEST_FILE}: it is too large`;
  const parsed = parseManifest(await readFile(path, "utf8"));
  return parsed.ok ? parsed.value : `${MANIFEST_FILE}: ${parsed.error}`;
}

async function fileProblem(path: string, entry: FileEntry): Promise<string | null> {
  try {
    const { size } = await stat(path);
    if (size !== entry.bytes) return `it has ${size} bytes, the manifest says ${entry.bytes}`;
    return (await sha256Of(path)) === entry.sha256
      ? null
      : "its SHA-256 does not match the manifest";
  } catch (error) {
    const missing = error instanceof Error && "code" in error && error.code === "ENOENT";
    return missing ? "it is missing" : `it can't be read: ${String(error)}`;
  }
}

/** Verifies etcd's own checksum. A snapshot is the database's pages, followed by their SHA-256. */
async function snapshotProblem(path: string, bytes: number): Promise<string | null> {
  const start = bytes - SHA256_BYTES;
  if (start <= 0 || start % 512 !== 0)
    return "it ends before etcd's own checksum: the snapshot was cut off";
  const stored = (await buffer(createReadStream(path, { start }))).toString("hex");
  return (await sha256Of(path, start)) === stored ? null : "etcd's own checksum does not match";
}

async function sha256Of(path: string, bytes = Number.POSITIVE_INFINITY): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { end: bytes - 1 })) hash.update(chunk);
  return hash.digest("hex");
}
