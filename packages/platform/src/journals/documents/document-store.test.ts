import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { parseQuestionName, parseWideValue, unwrap } from "@quorate/core";
import { expect, onTestFinished, test } from "vitest";
import { CHUNK_BYTES, sealFile } from "./chunks.ts";
import { catalogPathOf, type DocumentUse } from "./document-format.ts";
import { DocumentStore, type StoredDocument } from "./document-store.ts";
import { verifyDocuments } from "./verify-documents.ts";

const OPTIONS = { cluster: `0x${"9".repeat(64)}`, bytesMax: 2 ** 30 } as const;
const CONTENT = Buffer.alloc(2 * CHUNK_BYTES + 5, "text");

const useOf = (name: string, value = 1n, more: Partial<DocumentUse> = {}): DocumentUse => ({
  name: unwrap(parseQuestionName(name)),
  value: unwrap(parseWideValue(value)),
  form: "sha256",
  role: "given",
  atMs: 1_000,
  ...more,
});

async function opened(directory?: string, options: object = {}): Promise<DocumentStore> {
  const path = directory ?? mkdtempSync(join(tmpdir(), "documents-"));
  const store = new DocumentStore(path, { ...OPTIONS, ...options });
  onTestFinished(async () => {
    await store.close();
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  });
  await store.open();
  return store;
}

async function keep(store: DocumentStore, use: DocumentUse): Promise<StoredDocument> {
  const draft = store.newDraft();
  writeFileSync(draft.path, CONTENT);
  return store.keep(use, draft, { content: await sealFile(draft.path), list: null });
}

test("two questions share a document, which goes with its last use", async () => {
  const store = await opened();
  const { path } = await keep(store, useOf("a"));
  const { usedBytes } = store;
  await keep(store, useOf("b"));
  expect(store.usedBytes).toBe(usedBytes);
  store.dropUse(useOf("a"));
  expect(readFileSync(path).equals(CONTENT)).toBe(true);
  store.dropUse(useOf("b"));
  expect([store.usedBytes, store.get(useOf("b"))]).toEqual([0, null]);
  expect(() => readFileSync(path)).toThrow("ENOENT");
});

test("one value in two forms is two documents, and a new form frees the old one", async () => {
  const store = await opened();
  await keep(store, useOf("a"));
  const other = useOf("a", 1n, { form: "keccak256" });
  expect(store.get(other)).toBeNull();
  await keep(store, other);
  expect([store.get(useOf("a")), store.get(other)?.form]).toEqual([null, "keccak256"]);
});

test("a restart keeps the documents and the quota's count, and deletes the drafts", async () => {
  const first = await opened();
  const kept = await keep(first, useOf("a", 2n ** 255n));
  writeFileSync(first.newDraft().path, "unfinished");
  const { usedBytes } = first;
  await first.close();
  const second = await opened(first.directory);
  expect([second.get(kept), second.usedBytes]).toEqual([kept, usedBytes]);
  expect(readdirSync(join(first.directory, "drafts"))).toEqual([]);
  await second.close();
  await expect(opened(first.directory, { cluster: "other" })).rejects.toThrow("another cluster");
});

test.each([
  [
    "a changed byte",
    (path: string) =>
      writeFileSync(path, Buffer.from(CONTENT).fill(0, CHUNK_BYTES, CHUNK_BYTES + 1)),
  ],
  ["a lost end", (path: string) => writeFileSync(path, CONTENT.subarray(0, -1))],
  ["an added end", (path: string) => writeFileSync(path, "x", { flag: "a" })],
  ["a deleted file", (path: string) => rmSync(path)],
])("%s is never served, and leaves the question's need for the file", async (_what, damage) => {
  const store = await opened();
  const document = await keep(store, useOf("a"));
  expect((await store.readChunk(document, 2))?.length).toBe(5);
  damage(document.path);
  expect(await verifyDocuments(store.directory)).toMatchObject({ documents: 1, lacking: ["a"] });
  expect(await store.readChunk(document, 1)).toBeNull();
  expect([store.get(document), store.missing, store.usedBytes]).toEqual([null, 1, 0]);
  expect(store.listUses({ only: "missing", limit: 9 })).toMatchObject([useOf("a")]);
  await keep(store, useOf("a"));
  expect([store.missing, (await verifyDocuments(store.directory)).lacking]).toEqual([0, []]);
});

test("pages list each use once, and a role's page lists no other", async () => {
  const store = await opened();
  const uses = [
    useOf("a", 2n),
    useOf("a", 16n, { role: "compared" }),
    useOf("b", 1n, { role: "result" }),
  ];
  for (const use of uses.toReversed()) store.putUse(use);
  expect(store.listUses({ limit: 2 })).toMatchObject(uses.slice(0, 2));
  expect(store.listUses({ after: uses[0], limit: 9 })).toMatchObject(uses.slice(1));
  expect(store.listUses({ only: "given", limit: 9 })).toMatchObject(uses.slice(0, 1));
  expect(store.listUses({ only: "compared", limit: 9 })).toMatchObject(uses.slice(1, 2));
});

test("a damaged row of the catalog is an error with a remedy, and never another form", async () => {
  const store = await opened();
  await keep(store, useOf("a"));
  using database = new DatabaseSync(catalogPathOf(store.directory));
  database.exec("UPDATE use SET form = 'keccak256'; UPDATE document SET facts = '{}'");
  expect(() => store.usesOf(useOf("a").name)).toThrow(/row is damaged.*move the whole folder/);
  expect(() => store.get(useOf("a"))).toThrow(/row is damaged.*move the whole folder/);
  await expect(verifyDocuments(store.directory)).rejects.toThrow("row is damaged");
});
