import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import { formatMark } from "@quorate/core";
import { sha256 } from "viem";
import { expect, test } from "vitest";
import { bundleConsumerKit } from "../../../scripts/lib/consumer-kit.mjs";

test("quorate/consumer runs with only a browser's globals", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-kit-"));
  await bundleConsumerKit(folder.path);
  const code = readFileSync(join(folder.path, "kit.mjs"), "utf8").replace(/^export \{.*$/m, "");
  const row = [`0x${"22".repeat(20)}`, "7"];
  const types = ["address", "uint256"];
  const { root } = StandardMerkleTree.of([row], types);
  const site = {
    "/manifest.json": { format: formatMark("listManifest"), root, types, shards: [row[0]] },
    "/rows/0.json": [{ row, proof: [] }],
  };
  let value = 42n;
  // Of the keys that a call asks for, the first has the value.
  const recordsFor = (body: string) => {
    const count = Number(`0x${JSON.parse(body).params[0].data.slice(74, 138)}`);
    const words = [32, count, value, 5, 1, ...Array(3 * (count - 1)).fill(0)];
    return { result: `0x${words.map((word) => word.toString(16).padStart(64, "0")).join("")}` };
  };
  const fetch = async (url, { body }) =>
    Response.json(site[new URL(url).pathname] ?? recordsFor(body));
  const web = {
    Headers,
    AbortController,
    AbortSignal,
    DOMException,
    Request,
    TextDecoder,
    TextEncoder,
    URL,
  };
  const timers = { setTimeout, clearTimeout, performance };
  const rpc = ["https://user:password@a.example", "https://b.example"];
  const cluster = { rpc, recorder: `0x${"11".repeat(20)}`, clusterId: "dev" };
  const run = (call: string) =>
    runInNewContext(`${code}\n${call}`, { ...web, ...timers, fetch, cluster });
  expect(await run('resultOf(cluster, "tx-1", "latest")')).toBe(42n);
  value = BigInt(root);
  const wanted = JSON.stringify({ url: "https://lists.example", key: row[0] });
  expect(await run(`fetchRow(cluster, "list", ${wanted}, "latest")`)).toEqual({ row, proof: [] });
  value = BigInt(sha256("0x0102"));
  await run('verifyDocument(cluster, "report", Uint8Array.of(1, 2), "latest")');
});
