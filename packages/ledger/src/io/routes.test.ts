import { createApiToken, createHttpServer } from "@quorate/platform/http";
import {
  memoryLogger,
  nodeVerify,
  nodeVoteSigner,
  scratchFile,
  testCluster,
} from "@quorate/testkit";
import { expect, onTestFinished, test } from "vitest";
import { sampleLedger } from "../sample.ts";
import { headIn, readText } from "../shard.ts";
import { formatPolicy, parsePolicy } from "../tlog/policy.ts";
import { createLedgerDirectory } from "./directory.ts";
import { addLedgerRoutes, serveNoLedger } from "./routes.ts";
import { ledgerAt } from "./url.ts";
import { signAsWriter, writerCheck } from "./writer-signature.ts";

const { token, entry } = createApiToken("node.anna", "read");
const PRIVATE = { code: "LEDGER_PRIVATE" };
const NOW_MS = 1_800_000_000_000;

async function serve(routes) {
  const options = { host: "127.0.0.1", port: 0, logger: memoryLogger(), tokens: () => [entry] };
  const server = createHttpServer(options);
  server.addRoutes(routes);
  onTestFinished(() => server.stop());
  await server.start();
  return `http://127.0.0.1:${server.address()?.port}`;
}

/** Serves a sample ledger. `policyOf` gets its files. */
async function servedLedger(policyOf) {
  const files = createLedgerDirectory(scratchFile("ledger"));
  const sample = { transactions: 2, frameVotes: 2, signerOf: nodeVoteSigner, store: files };
  await sampleLedger(sample, testCluster({ trustees: 5, threshold: 4 }));
  const head = headIn(await readText(files, "checkpoint"));
  const url = await serve((app) => addLedgerRoutes(app, { files, onDamage() {} }, policyOf(files)));
  return { url, tile: `${head.year}/tile/entries/000.p/${head.size}` };
}

test("only the checkpoint is read without a token", async () => {
  const { url, tile } = await servedLedger(() => ({ open: [] }));
  const unknown = createApiToken("eve", "read").token;
  expect(await ledgerAt(url).read("checkpoint")).not.toBeNull();
  for (const path of [tile, "policy", "manifest.jsonld"]) {
    await expect(ledgerAt(url).read(path)).rejects.toMatchObject(PRIVATE);
    await expect(ledgerAt(url, { token: unknown }).read(path)).rejects.toMatchObject(PRIVATE);
    expect(await ledgerAt(url, { token }).read(path)).not.toBeNull();
  }
  const headers = { authorization: `Bearer ${token}` };
  const answer = await fetch(`${url}/ledger/${tile}`, { headers });
  expect(answer.headers.get("cache-control")).toBe("no-store");
});

test("api.open publishes the files", async () => {
  const { url, tile } = await servedLedger(() => ({ open: ["ledger"] }));
  expect(await ledgerAt(url).read(tile)).not.toBeNull();
});

test("a ledger that is off is not mistaken for a private one", async () => {
  const url = await serve(serveNoLedger);
  for (const access of [{}, { token }])
    await expect(ledgerAt(url, access).read("checkpoint")).rejects.toMatchObject({
      code: "LEDGER_OFF",
    });
});

test("a node admits the writer's signature, for that tile and that minute only", async () => {
  const writer = nodeVoteSigner(new Uint8Array(32).fill(1));
  const { url, tile } = await servedLedger((files) => {
    const read = async () => {
      const policy = parsePolicy(await readText(files, "policy")).value;
      const key = { ...policy.logs[0].key, publicKey: writer.publicKey };
      return Buffer.from(formatPolicy({ ...policy, logs: [{ key }] }));
    };
    const clock = { nowMs: () => NOW_MS };
    return { open: [], checkWriter: writerCheck({ read }, { verify: nodeVerify, clock }) };
  });
  const signAt = (nowMs, signer = writer) => signAsWriter(signer, { nowMs: () => nowMs });
  expect(await ledgerAt(url, { sign: signAt(NOW_MS) }).read(tile)).not.toBeNull();
  const headers = { authorization: signAt(NOW_MS)(tile) };
  const replayed = await fetch(`${url}/ledger/${tile}?also=${tile.replace("entries", "0")}`, {
    headers,
  });
  expect(replayed.headers.get("content-type"), "no pack with further tiles").toBe(
    "application/octet-stream",
  );
  for (const sign of [
    signAt(NOW_MS - 61_000),
    signAt(NOW_MS, nodeVoteSigner(new Uint8Array(32).fill(2))),
    () => signAt(NOW_MS)("2027/tile/entries/001"),
  ])
    await expect(ledgerAt(url, { sign }).read(tile)).rejects.toMatchObject(PRIVATE);
});
