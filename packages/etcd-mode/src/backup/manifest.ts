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
  precharterMessage,
  type Result,
} from "@quorate/core";
import type { DumpFacts } from "../postgres-store/backup/dump.ts";

/** The only format so far. Raise the number for any change that an older release would misread. */
export const BACKUP_FORMAT = "quorate/backup/v1";
export const MANIFEST_FILE = "manifest.json";
export const ETCD_FILE = "etcd.snapshot";
export const POSTGRES_FILE = "postgres.dump";
/** Maximum size of a manifest. Real ones are far smaller. */
export const MANIFEST_BYTES_MAX = 4 * 1024 * 1024;

export interface FileEntry {
  /** The file's name in the backup's directory. */
  readonly file: string;
  readonly bytes: number;
  /** SHA-256 of the stored file, in hex. */
  readonly sha256: string;
}

/** Describes a backup, and lists the files that it must contain. */
export interface Manifest {
  readonly format: typeof BACKUP_FORMAT;
  readonly clusterId: ClusterId;
  /** When the backup's PostgreSQL dump was taken, in ISO 8601. */
  readonly createdAt: string;
  readonly tool: string;
  readonly etcd: FileEntry & {
    /** The etcd cluster's own id. */
    readonly lineage: string;
    readonly revisionAtLeast: string;
  };
  readonly postgres: FileEntry & DumpFacts;
}

/** Serializes the manifest, with a digest over all its other fields. */
export function manifestText(manifest: Manifest): string {
  return `${JSON.stringify({ ...manifest, digest: digestOf(manifest) }, null, 2)}\n`;
}

function digestOf(manifest: object): string {
  return hash("sha256", JSON.stringify(manifest));
}

/**
 * Parses a manifest and verifies its digest. It does not verify the files that the manifest lists.
 */
export function parseManifest(text: string): Result<Manifest, string> {
  const read = parseJson(text, "it", ok);
  if (!read.ok) return err("it is not JSON");
  const json = read.value;
  if (!isRecord(json)) return err("it is not a backup manifest");
  const version = Number(/^quorate\/backup\/v(\d+)$/.exec(String(json["format"]))?.[1]);
  if (version > FORMATS.backup) return err(newerFormatMessage("it", version, FORMATS.backup));
  if (json["format"] !== BACKUP_FORMAT)
    return err(`its format is ${JSON.stringify(json["format"] ?? null)}, not ${BACKUP_FORMAT}`);
  const { digest, ...rest } = json;
  if (digest !== digestOf(rest)) return err("its digest does not match its content");
  const clusterId = parseClusterId(rest["clusterId"]);
  if (!clusterId.ok) return err(`its cluster id: ${clusterId.error.message}`);
  const { etcd, postgres } = rest;
  // The pre-charter release used the same format marker for a different layout.
  if (isRecord(postgres) && "migrations" in postgres) return err(precharterMessage("this backup"));
  if (!isEntry(etcd, ETCD_FILE) || !isEntry(postgres, POSTGRES_FILE))
    return err(
      "a part of it is missing: the manifest must list both the etcd file and the PostgreSQL file",
    );
  if (!isList(postgres["tables"], isTable) || !isList(postgres["senders"], isRecord))
    return err("the manifest's list of tables or senders is not readable");
  // The cast relies on the digest, which shows that the other fields are as this program wrote
  // them.
  return ok(rest as unknown as Manifest);
}

const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;

function isList(value: unknown, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every((item) => isItem(item));
}

// Require the fixed file name. With any other, a restore would read a file that was not verified.
function isEntry(value: unknown, file: string): value is Record<string, unknown> {
  if (!isRecord(value) || value["file"] !== file) return false;
  return isCount(value["bytes"]) && /^[0-9a-f]{64}$/.test(String(value["sha256"]));
}

function isTable(value: unknown): boolean {
  return isRecord(value) && typeof value["name"] === "string" && isCount(value["rows"]);
}
