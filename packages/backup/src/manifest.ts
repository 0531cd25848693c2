import { hash } from "node:crypto";

import {
  type ClusterId,
  err,
  FORMATS,
  isRecord,
  newerFormatMessage,
  ok,
  parseClusterId,
  parseJson,
  type Result,
  precharterMessage,
} from "@quorate/core";
import type { DumpFacts } from "@quorate/store-postgres";

/** The only form so far. A change that an old program would read wrongly gets another number. */
export const BACKUP_FORMAT = "quorate/backup/v1";
export const MANIFEST_FILE = "manifest.json";
export const ETCD_FILE = "etcd.snapshot";
export const POSTGRES_FILE = "postgres.dump";
/** Holds all of a manifest many times over; a file beyond it is none of ours. */
export const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;

export interface FileEntry {
  /** In the backup's directory. */
  readonly file: string;
  readonly bytes: number;
  /** Of the file as it lies there, in hex. */
  readonly sha256: string;
}

/** What a backup is, and what it must consist of. */
export interface Manifest {
  readonly format: typeof BACKUP_FORMAT;
  readonly clusterId: ClusterId;
  /** When its PostgreSQL part was taken, ISO 8601. */
  readonly createdAt: string;
  readonly tool: string;
  readonly etcd: FileEntry & {
    /** The etcd cluster's own id. */
    readonly lineage: string;
    readonly revisionAtLeast: string;
  };
  readonly postgres: FileEntry & DumpFacts;
}

/** The manifest as it is written: with a digest over everything else in it. */
export function manifestText(manifest: Manifest): string {
  return `${JSON.stringify({ ...manifest, digest: digestOf(manifest) }, null, 2)}\n`;
}

function digestOf(manifest: object): string {
  return hash("sha256", JSON.stringify(manifest));
}

/** Reads a manifest, or says what is wrong with it. What it says of the files is not held against them here. */
export function parseManifest(text: string): Result<Manifest, string> {
  const read = parseJson(text, "it", ok);
  if (!read.ok) return err("it is no JSON");
  const json = read.value;
  if (!isRecord(json)) return err("it is no manifest");
  const version = Number(/^quorate\/backup\/v(\d+)$/.exec(String(json["format"]))?.[1]);
  if (version > FORMATS.backup) return err(newerFormatMessage("it", version, FORMATS.backup));
  if (json["format"] !== BACKUP_FORMAT)
    return err(`its format is ${JSON.stringify(json["format"] ?? null)}, not ${BACKUP_FORMAT}`);
  const { digest, ...rest } = json;
  if (digest !== digestOf(rest)) return err("its digest does not fit its content");
  const clusterId = parseClusterId(rest["clusterId"]);
  if (!clusterId.ok) return err(`its cluster id: ${clusterId.error.message}`);
  const { etcd, postgres } = rest;
  // That release used the same mark for another layout.
  if (isRecord(postgres) && "migrations" in postgres) return err(precharterMessage("this backup"));
  if (!isEntry(etcd, ETCD_FILE) || !isEntry(postgres, POSTGRES_FILE))
    return err("a part of it is missing");
  if (!isList(postgres["tables"], isTable) || !isList(postgres["senders"], isRecord))
    return err("its list of tables or senders is not readable");
  // The digest says that this program wrote the rest of it.
  return ok(rest as unknown as Manifest);
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;

function isList(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => isItem(item));
}

// Another file name would make a restore read what was not verified.
function isEntry(value: unknown, file: string): value is Record<string, unknown> {
  if (!isRecord(value) || value["file"] !== file) return false;
  return isCount(value["bytes"]) && /^[0-9a-f]{64}$/.test(String(value["sha256"]));
}

function isTable(value: unknown): boolean {
  return isRecord(value) && typeof value["name"] === "string" && isCount(value["rows"]);
}
