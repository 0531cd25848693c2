import { randomUUID } from "node:crypto";
import { renameSync } from "node:fs";
import { type FileHandle, open, rm, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { DatabaseSync, SQLInputValue } from "node:sqlite";
import {
  assert,
  formatValueHex,
  NewerFormatError,
  parseQuestionName,
  parseWideValue,
  type QuestionName,
  unwrap,
  type Value,
} from "@quorate/core";
import { ensureFile, makeDirectory } from "../../files/owners.ts";
import { atomically } from "../../sqlite/atomically.ts";
import { corruption, SqliteFileError } from "../../sqlite/file-error.ts";
import { openSqlite } from "../../sqlite/open-sqlite.ts";
import { type ArrayQuery, arrayQueryOf } from "../array-query.ts";
import type { JournalOwner } from "../vote-journal.ts";
import { isIntact, readChunk } from "./chunks.ts";
import {
  catalogPathOf,
  checksumOf,
  DOCUMENT_CATALOG,
  type DocumentFacts,
  type DocumentForm,
  type DocumentKey,
  type DocumentPaths,
  type DocumentRole,
  type DocumentUse,
  factsOf,
  idOf,
  pathsAt,
} from "./document-format.ts";

/** Documents leave this much of their disk free, because the journals of votes are on it too. */
const RESERVE_BYTES = 256 * 2 ** 20;
/** A file takes whole blocks, so that the quota also bounds the number of small files. */
const BLOCK_BYTES = 4_096;

export interface StoredDocument extends DocumentKey, DocumentFacts, DocumentPaths {}

/** A use, with whether its file is absent. */
export type ListedUse = DocumentUse & { readonly isMissing: boolean };

export interface UsePage {
  readonly only?: "given" | "compared" | "missing";
  /** The last use of the previous page. */
  readonly after?: Pick<DocumentUse, "name" | "value"> | undefined;
  readonly limit: number;
}

/** `role != 'result'` lets SQLite use the partial index. */
const FILTERS = {
  all: "true",
  given: "role != 'result' AND role = 'given'",
  compared: "role != 'result' AND role = 'compared'",
  missing: "is_missing = 1",
} as const;

export const SELECT_USES = "SELECT name, value, form, role, at_ms, crc, is_missing FROM use";
export type UseRow = [string, string, DocumentForm, DocumentRole, number, number, number];

/**
 * A node's documents: a folder with one file for each, and a catalog that says which questions use
 * them. A document stays as long as it has a use. Any method may throw an error that names the
 * catalog and the remedy.
 */
export class DocumentStore {
  readonly directory: string;
  readonly bytesMax: number;
  readonly #cluster: string;
  #open: { database: DatabaseSync; query: ArrayQuery; log: FileHandle } | null = null;
  #emptying: Promise<void> | undefined;
  #failure: Error | null = null;
  #isDiskLow = false;

  constructor(directory: string, { cluster, bytesMax }: JournalOwner & { bytesMax: number }) {
    this.directory = directory;
    this.bytesMax = bytesMax;
    this.#cluster = cluster;
  }

  get isOpen(): boolean {
    return this.#open !== null;
  }

  /** The catalog's last failure. Damage stays listed, and any other until a write succeeds. */
  get failure(): string | null {
    return this.#failure?.message ?? null;
  }

  /** Whether the last check found less free disk space than the journals need. */
  get isDiskLow(): boolean {
    return this.#isDiskLow;
  }

  /** Deletes the drafts of an earlier run. Drafts need no catalog. Idempotent. */
  async openDrafts(): Promise<void> {
    this.#emptying ??= rm(this.#drafts, { recursive: true, force: true }).catch(() => {});
    await this.#emptying;
    makeDirectory(this.#drafts, 0o700);
  }

  /** Creates the store if there is none. Idempotent. */
  async open(): Promise<void> {
    if (this.#open !== null) return;
    const path = catalogPathOf(this.directory);
    let database: DatabaseSync | undefined;
    try {
      await this.openDrafts();
      ensureFile(path);
      database = openSqlite(path, DOCUMENT_CATALOG, "owner");
      const query = arrayQueryOf(database);
      query("INSERT OR IGNORE INTO owner VALUES (1, ?, 0)", this.#cluster);
      if (query("SELECT 1 FROM owner WHERE cluster = ?", this.#cluster).length === 0)
        throw new Error("the file belongs to another cluster");
      this.#open = { database, query, log: await open(`${path}-wal`, "r") };
      this.#failure = null;
    } catch (cause) {
      database?.close();
      throw this.#named(cause);
    }
  }

  async close(): Promise<void> {
    const opened = this.#open;
    this.#open = null;
    opened?.database.close();
    await opened?.log.close();
  }

  /** Makes all earlier changes durable, without blocking the event loop. */
  async sync(): Promise<void> {
    await using directory = await open(this.directory, "r");
    await Promise.all([directory.sync(), this.#open?.log.sync()]);
  }

  /** New paths for a document that is being received. `keep` or `discard` ends their use. */
  newDraft(): DocumentPaths {
    return pathsAt(join(this.#drafts, randomUUID()));
  }

  async discard({ path, indexPath }: DocumentPaths): Promise<void> {
    await Promise.all([path, indexPath].map((one) => rm(one, { force: true })));
  }

  /** Whether the disk can take this many more bytes of drafts. */
  async hasDiskSpace(bytes: number): Promise<boolean> {
    const freeBytes = await this.freeBytes();
    this.#isDiskLow = freeBytes < RESERVE_BYTES;
    return freeBytes >= RESERVE_BYTES + bytes;
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.directory);
    return bavail * bsize;
  }

  /** The bytes that count against the quota. */
  get usedBytes(): number {
    return this.#query<[number]>("SELECT disk_bytes FROM owner")[0]?.[0] ?? 0;
  }

  /** The part of `usedBytes` that only comparisons use. */
  get comparedBytes(): number {
    const sql = `SELECT total(disk_bytes) FROM document
      WHERE id IN (SELECT id FROM use WHERE ${FILTERS.compared})
      AND NOT EXISTS (SELECT 1 FROM use WHERE use.id = document.id AND role != 'compared')`;
    return this.#query<[number]>(sql)[0]?.[0] ?? 0;
  }

  /**
   * Stores a verified draft for a use, in place of any earlier copy. A crash may leave the document
   * listed without its file, which the next read finds. The caller checks the quota.
   */
  keep(use: DocumentUse, draft: DocumentPaths, facts: DocumentFacts): StoredDocument {
    const id = idOf(use);
    const text = JSON.stringify(facts);
    const row = [id, diskBytesOf(facts), text, checksumOf([id, text])];
    this.putUse(use);
    this.#atomically((query) => {
      query("DELETE FROM document WHERE id = ?", id);
      query("INSERT INTO document VALUES (?, ?, ?, ?)", ...row);
    });
    const paths = this.#pathsOf(use);
    if (facts.list !== null) renameSync(draft.indexPath, paths.indexPath);
    renameSync(draft.path, paths.path);
    return { value: use.value, form: use.form, ...facts, ...paths };
  }

  /** The document as the catalog lists it. Its files are verified only when they are read. */
  get({ value, form }: DocumentKey): StoredDocument | null {
    const id = idOf({ value, form });
    const [row] = this.#query<[string, number]>("SELECT facts, crc FROM document WHERE id = ?", id);
    if (row === undefined) return null;
    const facts = this.#naming(() => factsOf(id, ...row));
    return { value, form, ...facts, ...this.#pathsOf({ value, form }) };
  }

  /** Reads one chunk of a document. If it is damaged, removes the document and returns null. */
  async readChunk(document: StoredDocument, index: number): Promise<Buffer | null> {
    const chunk = await readChunk(document.path, document.content, index);
    if (chunk === null) await this.verify(document);
    return chunk;
  }

  /** Reads all of a document's files. If one is damaged, removes the document. */
  async verify(document: StoredDocument): Promise<boolean> {
    if (await areIntact(document, document)) return true;
    this.#remove(document);
    return false;
  }

  /** Adds a use, or replaces that of the same name and value. */
  putUse(use: DocumentUse): void {
    const before = this.useOf(use.name, use.value);
    const id = idOf(use);
    const fields = [use.name, formatValueHex(use.value), use.form, use.role, Math.floor(use.atMs)];
    const sql = `REPLACE INTO use VALUES (?, ?, ?, ?, ?, ?, ?,
      NOT EXISTS (SELECT 1 FROM document WHERE id = ?))`;
    this.#query(sql, ...fields, checksumOf(fields), id, id);
    if (!this.#isDamaged) this.#failure = null;
    if (before !== null) this.#removeIfUnused(before);
  }

  /** Removes a use, and its document unless another question uses that. Idempotent. */
  dropUse(use: DocumentUse): void {
    const sql = "DELETE FROM use WHERE name = ? AND value = ?";
    this.#query(sql, use.name, formatValueHex(use.value));
    this.#removeIfUnused(use);
  }

  useOf(name: QuestionName, value: Value): ListedUse | null {
    return this.#uses("name = ? AND value = ?", name, formatValueHex(value))[0] ?? null;
  }

  usesOf(name: QuestionName): readonly ListedUse[] {
    return this.#uses("name = ?", name);
  }

  /** Uses in the order of their names, and then of their values. */
  listUses({ only, after, limit }: UsePage): readonly ListedUse[] {
    const from = after === undefined ? ["", ""] : [after.name, formatValueHex(after.value)];
    const page = "(name, value) > (?, ?) ORDER BY name, value LIMIT ?";
    return this.#uses(`${FILTERS[only ?? "all"]} AND ${page}`, ...from, limit);
  }

  /** The number of uses whose file is absent. */
  get missing(): number {
    return this.#query<[number]>(`SELECT count(*) FROM use WHERE ${FILTERS.missing}`)[0]?.[0] ?? 0;
  }

  get #isDamaged(): boolean {
    return this.#failure instanceof SqliteFileError && this.#failure.code === "damaged";
  }

  get #drafts(): string {
    return join(this.directory, "drafts");
  }

  #pathsOf(key: DocumentKey): DocumentPaths {
    return pathsAt(join(this.directory, idOf(key)));
  }

  #removeIfUnused(key: DocumentKey): void {
    if (this.#query("SELECT 1 FROM use WHERE id = ? LIMIT 1", idOf(key)).length === 0)
      this.#remove(key);
  }

  /** The files become a draft at once, because deleting a large one would block the event loop. */
  #remove(key: DocumentKey): void {
    const paths = this.#pathsOf(key);
    const draft = this.newDraft();
    for (const file of ["path", "indexPath"] as const)
      try {
        renameSync(paths[file], draft[file]);
      } catch (error) {
        if (Object(error).code !== "ENOENT") throw error;
      }
    this.#query("DELETE FROM document WHERE id = ?", idOf(key));
    // The next start deletes what is left.
    this.discard(draft).catch(() => {});
  }

  #uses(condition: string, ...values: SQLInputValue[]): ListedUse[] {
    const sql = `${SELECT_USES} WHERE ${condition}`;
    const rows = this.#query<UseRow>(sql, ...values);
    return this.#naming(() => rows.map(useOf));
  }

  #query<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    const opened = this.#open;
    if (opened === null) throw this.#failure ?? new Error("the store of documents is not open");
    return this.#naming(() => opened.query<Row>(sql, ...values));
  }

  #atomically(work: (query: ArrayQuery) => void): void {
    const opened = this.#open;
    assert(opened !== null, "the store of documents is open");
    this.#naming(() => atomically(opened.database, () => work(opened.query)));
  }

  #naming<T>(work: () => T): T {
    try {
      return work();
    } catch (cause) {
      throw this.#named(cause);
    }
  }

  #named(cause: unknown): Error {
    const isNamed = cause instanceof SqliteFileError || cause instanceof NewerFormatError;
    const path = catalogPathOf(this.directory);
    const error = isNamed ? cause : new SqliteFileError(path, DOCUMENT_CATALOG, cause);
    if (!this.#isDamaged) this.#failure = error;
    return error;
  }
}

/** Whether a document's files match their checksums. */
export async function areIntact(paths: DocumentPaths, facts: DocumentFacts): Promise<boolean> {
  if (!(await isIntact(paths.path, facts.content))) return false;
  return facts.list === null || (await isIntact(paths.indexPath, facts.list.index));
}

/** What a document counts against the quota. */
export function diskBytesOf({ content, list }: DocumentFacts): number {
  const blocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES);
  return BLOCK_BYTES * (blocks(content.bytes) + blocks(list?.index.bytes ?? 0));
}

export function useOf([name, value, form, role, atMs, crc, isMissing]: UseRow): ListedUse {
  if (checksumOf([name, value, form, role, atMs]) !== crc)
    throw corruption("a question's row is damaged");
  return {
    name: unwrap(parseQuestionName(name)),
    value: unwrap(parseWideValue(BigInt(value))),
    form,
    role,
    atMs,
    isMissing: isMissing === 1,
  };
}
