import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { createHttpServer } from "@quorate/platform/http";
import { memoryLogger, nodeVoteSigner, testCluster } from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { LedgerCopy } from "../copy.ts";
import { sampleLedger } from "../sample.ts";
import { headIn, readText } from "../shard.ts";
import { PACK_TYPE, pack, unpack } from "./packs.ts";
import { addLedgerRoutes } from "./routes.ts";
import { ledgerAt } from "./url.ts";

const crypto = testCluster({ trustees: 5, threshold: 4 });
const sampleOf = (transactions: number) =>
  sampleLedger({ transactions, frameVotes: 1, signerOf: nodeVoteSigner }, crypto);
/** Eight entry bundles. */
const files = await sampleOf(290);
const head = headIn(await readText(files, "checkpoint"));
const bundle = (index: number) => `${head.year}/tile/entries/00${index}`;

/** @param hasPacks false for a server that ignores the query, as release 0.7.0 and static hosts do */
async function serve(hasPacks = true, source = files) {
  const options = { host: "127.0.0.1", port: 0, logger: memoryLogger(), tokens: () => [] };
  const server = createHttpServer(options);
  const served = { arrived: 0, requests: 0, bytes: 0 };
  server.addRoutes((app) => {
    app.addHook("onRequest", async (request) => {
      served.arrived++;
      if (!hasPacks) request.query = {};
    });
    app.addHook("onSend", async (_request, _reply, payload: Buffer) => {
      served.requests++;
      served.bytes += payload.length;
    });
    addLedgerRoutes(app, { files: source, onDamage() {} }, { open: ["ledger"] });
  });
  onTestFinished(() => server.stop());
  await server.start();
  return { url: `http://127.0.0.1:${server.address()?.port}`, served };
}

/** A node's copy follows the ledger. @returns what that has cost the server */
async function follow({ wantsPacks, hasPacks }) {
  const { url, served } = await serve(hasPacks);
  const copy = await LedgerCopy.load(await sampleOf(1), crypto);
  await copy.follow(ledgerAt(url, { wantsPacks }), head, {});
  expect(copy.head).toMatchObject({ size: head.size, root: head.root });
  return served;
}

test("packs cost the server 3 requests in place of 10, and a third of the bytes", async () => {
  const plain = await follow({ wantsPacks: false, hasPacks: true });
  const packed = await follow({ wantsPacks: true, hasPacks: true });
  expect([plain.requests, packed.requests]).toEqual([10, 3]);
  expect(packed.bytes).toBeLessThan(plain.bytes / 3);
});

test("a hundred trustees behind one address all get the pack that is being built", async () => {
  const disk = Promise.withResolvers<void>();
  const read = async (path) => {
    if (path.includes("entries")) await disk.promise;
    return await files.read(path);
  };
  const { url, served } = await serve(true, { name: "a slow disk", read });
  const asking = Array.from({ length: 100 }, () =>
    fetch(`${url}/ledger/${bundle(0)}?also=${bundle(1)}`),
  );
  await expect.poll(() => served.arrived).toBe(100);
  disk.resolve();
  const types = (await Promise.all(asking)).map(({ headers }) => headers.get("content-type"));
  expect(new Set(types)).toEqual(new Set([PACK_TYPE]));
});

test("many small packs keep no more memory than the cache's limit", async () => {
  setFlagsFromString("--expose-gc");
  const heldMiB = () => (runInNewContext("gc")(), process.memoryUsage().arrayBuffers / 2 ** 20);
  const { url } = await serve();
  const before = heldMiB();
  for (let missing = 100; missing < 500; missing++) {
    const [tile, also] = [`${head.year}/tile/0/000.p/1`, `${head.year}/tile/0/${missing}`];
    const answer = await fetch(`${url}/ledger/${tile}?also=${also}`);
    expect([answer.status, (await answer.bytes()).length < 100]).toEqual([200, true]);
  }
  await expect.poll(() => heldMiB() - before).toBeLessThan(32);
});

test("a server without packs is read tile by tile, in no more requests", async () => {
  expect((await follow({ wantsPacks: true, hasPacks: false })).requests).toBe(10);
});

test("a missing tile is missing, and hides none that was asked for with it", async () => {
  const ledger = ledgerAt((await serve()).url, { wantsPacks: true });
  for (const indexes of [
    [0, 9, 1],
    [9, 0, 1],
    [0, 1, 2, 3, 4, 9],
  ]) {
    const sizesIn = (source) =>
      Promise.all(indexes.map(async (index) => (await source.read(bundle(index)))?.length));
    expect(await sizesIn(ledger)).toEqual(await sizesIn(files));
  }
});

test.each(["policy", `${bundle(1)},`, [1, 2, 3, 4].map(bundle).join()])(
  "the server adds nothing for also=%s",
  async (also) => {
    const answer = await fetch(`${(await serve()).url}/ledger/${bundle(0)}?also=${also}`);
    expect(answer.headers.get("content-type")).toBe("application/octet-stream");
    expect((await answer.bytes()).length).toBe((await files.read(bundle(0))).length);
  },
);

test("a pack that is too long, or has too many or empty tiles, is refused", async () => {
  const tile = new Uint8Array(1_000);
  expect(await unpack(await pack([tile, tile]), 2_000)).toHaveLength(2);
  await expect(unpack(await pack([tile, tile]), 1_000)).rejects.toThrow(/larger/);
  for (const tiles of [Array(5).fill(tile), [new Uint8Array()]])
    await expect(unpack(await pack(tiles), 9_000)).rejects.toThrow(/damaged/);
});
