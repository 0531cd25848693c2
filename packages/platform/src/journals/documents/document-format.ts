import { createHash } from "node:crypto";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { formatValueHex, type QuestionName, type Value } from "@quorate/core";
import { corruption } from "../../sqlite/file-error.ts";
import type { SqliteFormat } from "../../sqlite/open-sqlite.ts";
import type { Checksums } from "./chunks.ts";

/**
 * How a value follows from a document: by a hash, or as the root of a list with these types. A
 * value alone does not say that: a root is also the Keccak-256 of its two children.
 */
export type DocumentForm = "sha256" | "keccak256" | `list(${string})`;

/** Identifies a document. Equal keys mean equal bytes. */
export interface DocumentKey {
  readonly value: Value;
  readonly form: DocumentForm;
}

/** Why a question needs a document. */
export type DocumentRole =
  /** This node's backend gave it. */
  | "given"
  /** Its value is the question's result. */
  | "result"
  /** Another trustee has its value. It was fetched for a comparison, and is temporary. */
  | "compared";

/** A question's need for a document. It outlasts the file, which can then be fetched again. */
export interface DocumentUse extends DocumentKey {
  readonly name: QuestionName;
  readonly role: DocumentRole;
  /** When it was last given or fetched, in ms since the Unix epoch. */
  readonly atMs: number;
}

/** What the store knows of a document's files. It is stored as JSON. */
export interface DocumentFacts {
  readonly content: Checksums;
  /** Null unless the document is a list. */
  readonly list: {
    readonly index: Checksums;
    readonly rows: number;
    readonly totals: readonly (string | null)[];
  } | null;
}

/** A document's content, and the index that a list has beside it. */
export interface DocumentPaths {
  readonly path: string;
  readonly indexPath: string;
}

const REPLACE =
  "stop the node, and move the whole folder aside. The node then fetches each result's document from a peer when it is read";

export const documentsPathOf = (journalFile: string): string => `${journalFile}.documents`;
export const catalogPathOf = (directory: string): string => join(directory, "catalog.db");

export const DOCUMENT_CATALOG: SqliteFormat = {
  name: "the catalog of documents",
  migrations: [
    // `is_missing` follows from the table `document`, and exists for its index.
    `CREATE TABLE document (
       id TEXT PRIMARY KEY,
       disk_bytes INTEGER NOT NULL,
       facts TEXT NOT NULL,
       crc INTEGER NOT NULL
     ) WITHOUT ROWID;
     CREATE TABLE use (
       name TEXT NOT NULL,
       value TEXT NOT NULL,
       form TEXT NOT NULL,
       role TEXT NOT NULL,
       at_ms INTEGER NOT NULL,
       crc INTEGER NOT NULL,
       id TEXT NOT NULL,
       is_missing INTEGER NOT NULL,
       PRIMARY KEY (name, value)
     ) WITHOUT ROWID;
     CREATE INDEX by_document ON use (id);
     CREATE INDEX by_role ON use (role) WHERE role != 'result';
     CREATE INDEX missing ON use (is_missing) WHERE is_missing = 1;
     CREATE TABLE owner (
       id INTEGER PRIMARY KEY CHECK (id = 1),
       cluster TEXT NOT NULL,
       disk_bytes INTEGER NOT NULL
     );
     CREATE TRIGGER added AFTER INSERT ON document BEGIN
       UPDATE owner SET disk_bytes = disk_bytes + new.disk_bytes;
       UPDATE use SET is_missing = 0 WHERE id = new.id;
     END;
     CREATE TRIGGER removed AFTER DELETE ON document BEGIN
       UPDATE owner SET disk_bytes = disk_bytes - old.disk_bytes;
       UPDATE use SET is_missing = 1 WHERE id = old.id;
     END;`,
  ],
  remedies: { damaged: REPLACE, other: `check its disk and "charter", or ${REPLACE}` },
};

/** A document's id in the catalog, which is also its file's name. */
export function idOf({ value, form }: DocumentKey): string {
  const suffix = createHash("sha256").update(form).digest("hex").slice(0, 32);
  return `${formatValueHex(value).slice(2)}-${suffix}`;
}

export const pathsAt = (path: string): DocumentPaths => ({ path, indexPath: `${path}.index` });

/** A row's checksum is the CRC-32 of its fields as a JSON array. */
export const checksumOf = (fields: readonly (string | number)[]): number =>
  crc32(JSON.stringify(fields));

export function factsOf(id: string, facts: string, crc: number): DocumentFacts {
  if (checksumOf([id, facts]) !== crc) throw corruption("a document's row is damaged");
  return JSON.parse(facts);
}
