import { hash, randomBytes, randomUUID } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { isRowOf, LIST_LIMITS, PAYOUT_TYPES } from "@quorate/core";
import { expect, test } from "vitest";
import {
  addressOf,
  answered,
  documentsWorld,
  giveFile,
  rowsOf,
  type TestNode,
} from "./testing/world.ts";

const refused = (code: string, message: string | RegExp = "") => ({
  code,
  message: expect.stringMatching(message),
});
const draftsOf = ({ store }: TestNode): string[] => readdirSync(join(store.directory, "drafts"));

function damage({ store }: TestNode, suffix: "" | ".index" = ""): void {
  const [file = ""] = readdirSync(store.directory).filter((name) => /^[\da-f-]{97}$/.test(name));
  const path = join(store.directory, file + suffix);
  writeFileSync(path, Buffer.alloc(readFileSync(path).length, "7"));
}

test("a document of several parts has its hash as value, and is served only as a download of a result", async () => {
  const { nodes, end } = await documentsWorld();
  const [a] = nodes;
  const page = Buffer.concat([Buffer.from("<script>alert(1)</script>"), randomBytes(1_500_000)]);
  const stored = await giveFile(a, "report:x", page);
  expect(stored).toMatchObject({ valueHex: `0x${hash("sha256", page)}`, missing: null });
  await expect(a.client.documentFile("report:x")).rejects.toMatchObject(refused("RESULT_UNKNOWN"));

  end("report:x", stored);
  expect(page.equals(await (await a.client.documentFile("report:x")).bytes())).toBe(true);
  const { headers } = await fetch(`${a.url}/v1/questions/report:x/document/file`, a);
  expect(Object.fromEntries(headers)).toMatchObject({
    "content-type": "application/octet-stream",
    "content-disposition": 'attachment; filename="report_x.bin"',
    "x-content-type-options": "nosniff",
  });
  expect((await fetch(`${a.url}/v1/questions/report:x/document/file`)).status).toBe(401);
  await expect(a.client.row("report:x", "1")).rejects.toMatchObject(refused("NOT_A_LIST"));
  expect(draftsOf(a)).toEqual([]);
});

test("an upload with a gap, of another size or past the limit gives no value", async () => {
  const [a] = (await documentsWorld()).nodes;
  const put = async (path: string, body: string | object) => {
    const isJson = typeof body !== "string";
    const headers = { ...a.headers, ...(isJson && { "content-type": "application/json" }) };
    const init = { method: "PUT", headers, body: isJson ? JSON.stringify(body) : body };
    return await (await fetch(`${a.url}/v1/${path}`, init)).json();
  };
  const upload = randomUUID();
  const finish = (bytes: number) =>
    put("questions/q/document", { upload, bytes, kind: "document" });
  const incomplete = { error: refused("UPLOAD_INCOMPLETE") };
  expect(await put(`uploads/${upload}?offset=3`, "def")).toEqual(incomplete);
  expect(await put(`uploads/${upload}`, "abc")).toEqual({ bytes: 3 });
  expect(await put(`uploads/${upload}?offset=4`, "ef")).toEqual(incomplete);
  expect(await finish(6)).toEqual(incomplete);

  await put(`uploads/${upload}`, "abc");
  const atLimit = `uploads/${upload}?offset=${LIST_LIMITS.bytesMax}`;
  expect(await put(atLimit, "x")).toEqual({ error: refused("DOCUMENT_TOO_LARGE") });
  expect(draftsOf(a)).toEqual([]);

  await put(`uploads/${upload}`, "abc");
  for (const _repeat of [1, 2]) await put(`uploads/${upload}?offset=3`, "def");
  expect(await finish(6)).toMatchObject({ valueHex: `0x${hash("sha256", "abcdef")}` });
});

test("a bad file is refused with its line, and leaves nothing behind", async () => {
  const [a] = (await documentsWorld()).nodes;
  const csv = `address,amount\n${addressOf(1)},5\n${addressOf(2)},1.2E+18\n`;
  const invalid = (message: string | RegExp) => refused("DOCUMENT_INVALID", message);
  await expect(a.client.storeList("q", csv)).rejects.toMatchObject(invalid("line 3"));
  await expect(a.client.storeDocument("q", "")).rejects.toMatchObject(invalid("empty"));
  const types = ["address", "string"];
  await expect(a.client.storeList("q", rowsOf(1), { types })).rejects.toMatchObject(
    invalid("string"),
  );
  await expect(a.client.storeDocument("q", {} as Blob)).rejects.toThrow(TypeError);
  expect([draftsOf(a), (await a.client.documents()).documents]).toEqual([[], []]);

  const [narrow] = (await documentsWorld({ valueBits: 64 })).nodes;
  await expect(narrow.client.storeList("q", rowsOf(1))).rejects.toMatchObject(invalid("64-bit"));
});

test("a diff names exactly the rows that differ, with each side's count and total, in pages", async () => {
  const [a, b, c, d] = (await documentsWorld()).nodes;
  const rows = rowsOf(9_000);
  const wrong = [...rows.with(6, [addressOf(7), "71"]).toSpliced(99, 1), [addressOf(9_999), "5"]];
  for (const node of [a, b, c]) await giveFile(node, "q", rows);
  const { value } = await giveFile(d, "q", wrong);
  const differing = [
    { key: addressOf(7), here: [addressOf(7), "70"], there: [addressOf(7), "71"] },
    { key: addressOf(100), here: [addressOf(100), "1000"], there: null },
    { key: addressOf(9_999), here: null, there: [addressOf(9_999), "5"] },
  ];
  const counts = { changed: 1, onlyHere: 1, onlyThere: 1 };
  expect(await a.client.diff("q")).toMatchObject({
    here: { rows: 9_000, totals: [null, "405045000"] },
    others: [
      {
        trustees: [d.nodeId],
        document: { rows: 9_000, totals: [null, "405044006"] },
        difference: { counts, rows: differing },
        next: null,
      },
    ],
  });
  const [first] = (await a.client.diff("q", { limit: 2 })).others;
  const [second] = (await a.client.diff("q", { value, after: first?.next ?? "" })).others;
  expect(second?.difference).toEqual({ kind: "list", counts: null, rows: differing.slice(2) });
  const foreign = a.client.diff("q", { value, after: "5" });
  await expect(foreign).rejects.toMatchObject(refused("QUERY_INVALID"));
  const theirs = await d.client.diff("q");
  expect(theirs.others).toMatchObject([{ trustees: [a.nodeId, b.nodeId, c.nodeId] }]);
});

test("a diff says if only line ends differ, if a file is of another kind, or if none was given", async () => {
  const [a, b, c, d] = (await documentsWorld()).nodes;
  await giveFile(a, "q", "one\ntwo\n");
  await giveFile(b, "q", "one\r\ntwo\r\n");
  await giveFile(c, "q", rowsOf(2));
  d.give("q", { value: "5" });
  expect((await a.client.diff("q")).others).toMatchObject([
    { difference: { kind: "text", lineEndsDiffer: true, lines: [] } },
    {
      failure: expect.stringContaining(
        "a list of address,uint256, and this trustee's is a document",
      ),
    },
    { failure: expect.stringContaining("does not have it") },
  ]);
  await expect(d.client.diff("q")).rejects.toMatchObject(refused("DOCUMENT_MISSING", "--list"));
  await expect(a.client.diff("other")).rejects.toMatchObject(refused("QUESTION_UNKNOWN"));
});

test("a node that never had a result's list serves its rows, and one with a damaged copy too", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b, , d] = nodes;
  await giveFile(a, "q", rowsOf(500));
  const stored = await giveFile(b, "q", rowsOf(500));
  end("q", stored);
  const expectProof = async (): Promise<void> => {
    const found = (await d.client.row("q", addressOf(171).replace("ab", "AB"))) ?? expect.fail();
    expect(found.row).toEqual([addressOf(171), "1710"]);
    expect(isRowOf(stored.valueHex, PAYOUT_TYPES, found as never)).toBe(true);
  };
  await expectProof();
  for (const suffix of ["", ".index"] as const) {
    damage(d, suffix);
    await expectProof();
  }
  damage(d);
  expect(await (await d.client.documentFile("q")).text()).toContain(`${addressOf(171)},1710\n`);
  expect(await d.client.row("q", addressOf(501))).toBeNull();
  await expect(d.client.row("q", "nobody")).rejects.toMatchObject(refused("PATH_INVALID"));
  expect(d.problems()).toEqual([]);
});

test("a full store takes the value, says that the file is missing, and fetches it once there is room", async () => {
  const [a, b] = (await documentsWorld({ bytesMax: 100_000 })).nodes;
  const file = randomBytes(60_000);
  await giveFile(a, "old", randomBytes(60_000));
  await giveFile(b, "new", file);
  const stored = await giveFile(a, "new", file);
  expect(stored.valueHex).toBe(`0x${hash("sha256", file)}`);
  expect(stored.missing).toContain("documents.bytesMax");
  const problem = { alert: "DocumentsUnavailable", cause: expect.stringContaining("those of new") };
  expect(a.problems()).toMatchObject([problem]);
  expect(await a.metrics.text()).toMatch(/^document_problems 1$/m);

  expect(await a.client.deleteDocuments("old")).toEqual({ deleted: 1 });
  await a.runJobs();
  expect(a.problems()).toEqual([]);
  expect((await a.client.documents()).documents).toMatchObject([{ name: "new", bytes: 60_000 }]);
});

test("another trustee's file gives way to this trustee's own, and never the reverse", async () => {
  const [a, b] = (await documentsWorld({ bytesMax: 100_000 })).nodes;
  await giveFile(a, "q", "mine\n");
  await giveFile(b, "q", randomBytes(60_000));
  expect((await a.client.diff("q")).others).toMatchObject([{ failure: null }]);
  expect(await giveFile(a, "next", randomBytes(60_000))).toMatchObject({ missing: null });
  const noRoom = { failure: expect.stringContaining("no room") };
  expect((await a.client.diff("q")).others).toMatchObject([noRoom]);
  expect(a.problems()).toEqual([]);
});

test("a result's document stays, an open question's too, and the others go after their time", async () => {
  const { nodes, end, time } = await documentsWorld();
  const [a, b] = nodes;
  end("answered", await giveFile(a, "answered", "1"));
  await giveFile(a, "open", "2");
  await giveFile(b, "open", "3");
  await a.client.diff("open");
  await giveFile(a, "withdrawn", "4");
  await a.client.storeDocument("unasked", "5");
  const keptOn = async (day: number, sweeps = 2): Promise<string[]> => {
    time.aheadMs = day * 86_400_000;
    for (let at = 0; at < sweeps; at++) await a.runJobs();
    const { documents } = await a.client.documents();
    return documents.map(({ name, role }) => `${name} ${role}`).toSorted();
  };
  const lasting = ["answered result", "open given"];
  // One wrong reading of the clock deletes nothing.
  expect(await keptOn(999, 1)).toHaveLength(5);
  expect(await keptOn(0.9)).toHaveLength(5);
  expect(await keptOn(10)).toEqual([...lasting, "unasked given", "withdrawn given"]);
  end("withdrawn");
  expect(await keptOn(39)).toEqual([...lasting, "withdrawn given"]);
  expect(await keptOn(41)).toEqual(lasting);
  // A node that loses its file of questions still knows which documents are results.
  end("answered");
  expect(await keptOn(999)).toEqual(lasting);
});

test("a file that can't fit anyway displaces no other, and is not downloaded", async () => {
  const [a, b, c] = (await documentsWorld({ bytesMax: 400_000 })).nodes;
  await giveFile(a, "old", randomBytes(200_000));
  await giveFile(a, "q", "mine\n");
  await giveFile(b, "q", "theirs\n");
  await giveFile(c, "q", randomBytes(300_000));
  let requests = 0;
  c.tamper((honest, { ask }) => ((requests += Number(ask === "chunk")), answered(honest)));
  const noRoom = { failure: expect.stringContaining("no room") };
  expect((await a.client.diff("q")).others).toMatchObject([{ failure: null }, noRoom]);
  // The first chunk states the size.
  expect(requests).toBe(1);
  expect((await giveFile(a, "large", randomBytes(300_000))).missing).toContain("full");
  expect((await a.client.documents()).documents.map(({ role }) => role)).toContain("compared");
});

test("with the most uploads open, a new one displaces the idle ones, and a next part none", async () => {
  const { nodes, time } = await documentsWorld();
  const [{ uploads }] = nodes;
  const write = (id: number, offset: number) =>
    uploads.write(`upload-${id}`, { offset }, Readable.from([Buffer.from("x")]));
  for (let id = 0; id < 32; id++) await write(id, 0);
  expect(await write(32, 0)).toMatchObject({ status: 503 });
  time.aheadMs = 31_000;
  expect([await write(0, 1), await write(1, 1), await write(32, 0)]).toEqual([2, 2, 1]);
  expect([await write(0, 2), await write(2, 1)]).toMatchObject([3, { status: 409 }]);
});
