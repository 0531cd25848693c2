import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { Readable } from "node:stream";
import { verifyDocuments } from "@quorate/platform/journals";
import { expect, test, vi } from "vitest";
import { addressOf, documentsWorld, giveFile, rowsOf, type TestNode } from "./testing/world.ts";

const MIB = 2 ** 20;
const ONCE = { retryMs: 0 };
const catalogOf = ({ store }: TestNode): string => join(store.directory, "catalog.db");
const causesOf = (node: TestNode): string =>
  node
    .problems()
    .map(({ cause }) => cause)
    .join();

test("a node whose catalog can't be opened still computes a file's value", async () => {
  const [a, b] = (await documentsWorld()).nodes;
  await a.store.close();
  writeFileSync(catalogOf(a), "not a database".repeat(99));
  await a.open();
  const stored = await a.client.storeList("q", rowsOf(3), ONCE);
  expect(stored.value).toBe((await giveFile(b, "q", rowsOf(3))).value);
  expect(stored.missing).toContain("move the whole folder");
  expect(causesOf(a)).toContain("move the whole folder");
});

test("no upload and no fetch takes the room that the journals need, and that is a problem", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b, c] = nodes;
  await giveFile(b, "q", "text");
  end("q", await giveFile(c, "q", "text"));
  const free = vi.spyOn(a.store, "freeBytes").mockResolvedValue(300 * MIB);
  // A request without a stated length is checked as it arrives.
  const filling = Readable.from([0, 1, 2, 3]).map(() => {
    free.mockResolvedValue(255 * MIB);
    return Buffer.alloc(MIB);
  });
  expect(await a.uploads.write("upload", { offset: 0 }, filling)).toMatchObject({ status: 503 });
  await expect(a.client.storeDocument("r", "text", ONCE)).rejects.toThrow("nearly full");
  await expect(a.client.document("q")).rejects.toThrow("no room");
  expect(causesOf(a)).toContain("nearly full");
});

test("a damaged row of the catalog is a problem, and doctor's check finds it", async () => {
  const { nodes, end } = await documentsWorld();
  const [a] = nodes;
  end("q", await giveFile(a, "q", "text"));
  using database = new DatabaseSync(catalogOf(a));
  database.exec("UPDATE use SET at_ms = at_ms + 1");
  await expect(verifyDocuments(a.store.directory)).rejects.toThrow("row is damaged");
  await expect(a.client.document("q", ONCE)).rejects.toThrow("row is damaged");
  expect(causesOf(a)).toContain("row is damaged");
});

test("a file that a full store refuses replaces no stored one", async () => {
  const { nodes, end } = await documentsWorld({ bytesMax: 8_192 });
  const [a] = nodes;
  end("q", await giveFile(a, "q", rowsOf(3)));
  const narrow = await a.client.storeList("q", rowsOf(3), { types: ["address", "uint128"] });
  expect(narrow.missing).toContain("full");
  expect(await a.client.row("q", addressOf(1))).toMatchObject({ types: ["address", "uint256"] });
});

test("a result that a full store can't fetch is a problem, until there is room", async () => {
  const { nodes, end } = await documentsWorld({ bytesMax: 100_000 });
  const [a, b, c] = nodes;
  const file = randomBytes(60_000);
  await giveFile(a, "old", randomBytes(60_000));
  await giveFile(b, "q", file);
  end("q", await giveFile(c, "q", file));
  await expect(a.client.document("q")).rejects.toThrow("no room");
  expect(causesOf(a)).toContain("those of q");
  await a.client.deleteDocuments("old");
  await a.runJobs();
  expect((await a.client.documents()).documents).toMatchObject([{ role: "result", bytes: 60_000 }]);
});

test("damage that looks like a newer format is repaired too", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b] = nodes;
  await giveFile(b, "q", rowsOf(3));
  end("q", await giveFile(a, "q", rowsOf(3)));
  const [use = expect.fail()] = a.store.listUses({ limit: 1 });
  const { path } = a.store.get(use) ?? expect.fail();
  writeFileSync(path, readFileSync(path, "utf8").replace("list/1", "list/3"));
  expect(await a.client.row("q", addressOf(1), ONCE)).toMatchObject({ row: [addressOf(1), "10"] });
});

test("giving a result's file again does not make it temporary", async () => {
  const { nodes, end } = await documentsWorld();
  const [a] = nodes;
  end("q", await giveFile(a, "q", "text"));
  await a.client.document("q");
  await giveFile(a, "q", "text");
  expect(a.store.listUses({ limit: 9 })).toMatchObject([{ role: "result" }]);
});
