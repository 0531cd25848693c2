import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { CHUNK_BYTES } from "@quorate/platform/journals";
import { expect, test } from "vitest";
import { answered, documentsWorld, giveFile, rowsOf, type Tamper } from "../testing/world.ts";

const FILE = randomBytes(5 * CHUNK_BYTES + 9);

const onChunks =
  (tamper: Tamper): Tamper =>
  (honest, request) =>
    request["ask"] === "chunk" ? tamper(honest, request) : answered(honest);

/** A full chunk of a document that is said to have this size. */
function chunkOf(bytes: number): Uint8Array {
  const answer = Buffer.alloc(4 + CHUNK_BYTES);
  answer.writeUInt32BE(bytes);
  return answer;
}

const FAULTS: readonly (readonly [string, string, Tamper])[] = [
  ["wrong bytes", "do not have the value", (honest) => answered(honest.with(9, ~(honest[9] ?? 0)))],
  ["a size past the limit", "more bytes", () => answered(chunkOf(2 ** 32 - 1))],
  [
    "a growing size",
    "malformed",
    (_, { index }) => answered(chunkOf((Number(index) + 2) * CHUNK_BYTES)),
  ],
  ["a byte at a time", "malformed", (honest) => answered(honest.subarray(0, 5))],
  ["an endless answer", "more bytes", () => ({ kind: "oversized" })],
  ["no answer", "too slowly", () => ({ kind: "timeout" })],
  ["each answer just in time", "too slowly", (honest) => answered(honest, 9_000)],
];

test.each(FAULTS)("a peer that sends %s is named, and asked last", async (_what, cause, tamper) => {
  const { nodes, end, time } = await documentsWorld();
  const [a, b, , d] = nodes;
  await giveFile(a, "q", FILE);
  end("q", await giveFile(b, "q", FILE));
  let requests = 0;
  a.tamper(onChunks((...given) => (requests++, tamper(...given))));

  expect(FILE.equals(await (await d.client.documentFile("q")).bytes())).toBe(true);
  expect(d.problems()).toMatchObject([
    { subject: a.nodeId, cause: expect.stringContaining(cause) },
  ]);
  const before = requests;
  await d.client.deleteDocuments("q");
  await d.client.document("q");
  expect(requests).toBe(before);
  time.aheadMs = 3_700_000;
  expect(d.problems()).toEqual([]);
});

test("a list with another root is never compared, and the answer names its sender", async () => {
  const [a, b] = (await documentsWorld()).nodes;
  await giveFile(a, "q", rowsOf(3));
  await giveFile(b, "q", rowsOf(4));
  b.tamper(onChunks((honest) => answered(honest.with(-2, 0x31))));
  const failure = expect.stringContaining(`${b.nodeId}: sent bytes that do not have the value`);
  expect((await a.client.diff("q")).others).toMatchObject([{ difference: null, failure }]);
  expect(readdirSync(join(a.store.directory, "drafts"))).toEqual([]);
});

test("a fetch goes on where it stopped, within a call and in the next one", async () => {
  const [a, b] = (await documentsWorld()).nodes;
  await giveFile(a, "q", "mine");
  await giveFile(b, "q", FILE);
  const sent: unknown[] = [];
  // The first outage is short. The second one outlasts the retries.
  const failuresLeft = new Map<unknown, number>([
    [2, 1],
    [4, 5],
  ]);
  b.tamper(
    onChunks((honest, { index }) => {
      const left = failuresLeft.get(index) ?? 0;
      failuresLeft.set(index, left - 1);
      if (left > 0) return { kind: "unreachable" };
      sent.push(index);
      return answered(honest);
    }),
  );
  const failure = expect.stringContaining("not connected");
  expect((await a.client.diff("q")).others).toMatchObject([{ failure }]);
  expect((await a.client.diff("q")).others).toMatchObject([{ failure: null }]);
  expect([sent, a.problems()]).toEqual([[0, 1, 2, 3, 4, 5], []]);
});

test("one trustee can't choose a result's form, although its bytes have the value in that form", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b, c, d] = nodes;
  // Small amounts have the same root as uint128 and as uint256.
  const narrow = await a.client.storeList("q", rowsOf(3), { types: ["address", "uint128"] });
  end("q", narrow);
  const missing = { code: "DOCUMENT_MISSING", message: expect.stringContaining("fewer than 2") };
  await expect(d.client.document("q")).rejects.toMatchObject(missing);
  expect((await giveFile(b, "q", rowsOf(3))).value).toBe(narrow.value);
  await expect(d.client.document("q")).rejects.toMatchObject(missing);
  await giveFile(c, "q", rowsOf(3));
  expect(await d.client.document("q")).toMatchObject({ types: ["address", "uint256"] });
});

test("the form of this trustee's own value is never taken for the result's, and is not vouched for", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b, c, d] = nodes;
  end("q", await giveFile(a, "q", rowsOf(3)));
  for (const node of [b, d]) {
    await giveFile(node, "q", rowsOf(4));
    expect((await node.client.diff("q")).others).toMatchObject([{ isResult: true, failure: null }]);
  }
  for (const node of [c, d])
    await expect(node.client.document("q")).rejects.toThrow("fewer than 2");
});

test("of seven trustees, three must name a form", async () => {
  const { nodes, end } = await documentsWorld({ size: 7 });
  const [a, b, c, d] = nodes;
  await giveFile(a, "q", "text");
  end("q", await giveFile(b, "q", "text"));
  await expect(d.client.document("q")).rejects.toThrow("fewer than 3");
  await giveFile(c, "q", "text");
  expect(await d.client.document("q")).toMatchObject({ bytes: 4 });
});

test("a comparison does not fix the form of a result", async () => {
  const { nodes, end } = await documentsWorld();
  const [a, b, c, d] = nodes;
  const narrow = { types: ["address", "uint128"] };
  d.give("q", await d.client.storeList("q", rowsOf(4), narrow));
  c.give("q", await c.client.storeList("q", rowsOf(3), narrow));
  await giveFile(a, "q", rowsOf(3));
  const agreed = await giveFile(b, "q", rowsOf(3));
  expect((await d.client.diff("q")).others).toMatchObject([{ document: narrow }]);
  end("q", agreed);
  await d.client.diff("q");
  await d.runJobs();
  expect(await d.client.document("q")).toMatchObject({ types: ["address", "uint256"] });
});
