// QUORATE_PROPERTY_SEED chooses other lists.

import { existsSync, readFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import { unwrap } from "@quorate/core";
import { fetchRow, VerificationError, verifyDocument, verifyRow } from "@quorate/evm/consumer";
import { findRow, saveList, writePublishedList } from "@quorate/platform/files/lists";
import { loopbackServer, prng, type SeededRandom, scratchFile } from "@quorate/testkit";
import { bytesToBigInt, encodeAbiParameters, getAddress, keccak256, sha256, toHex } from "viem";
import { describe, expect, test } from "vitest";
import { useStage } from "./stage.ts";

const SEED = Number(process.env.QUORATE_PROPERTY_SEED || 1);
const PAYOUT = ["address", "uint256"];
const { cluster, deploy, record } = await useStage();
const probe = await deploy("ListProbe");

function randomCell(random: SeededRandom, type: string) {
  if (type === "address") return toHex(random.bytes(20));
  if (type === "bool") return random.below(2) === 1;
  const [, family, size] = /(\D+)(\d+)/.exec(type);
  if (family === "bytes") return toHex(random.bytes(Number(size)));
  const bits = bytesToBigInt(random.bytes(32));
  return family === "int" ? BigInt.asIntN(Number(size), bits) : BigInt.asUintN(Number(size), bits);
}

let lists = 0;

/** Stores a random list as a node does, records its root, and writes its static files. */
async function agreedList(count: number, types = PAYOUT) {
  const name = `list-${++lists}`;
  const random = prng(SEED * 1_000 + lists);
  const rows = Array.from({ length: count }, () => types.map((type) => randomCell(random, type)));
  const listPath = scratchFile("list");
  const files = { listPath, indexPath: `${listPath}.index` };
  const csv = Buffer.from(rows.map((row) => `${row.join(",")}\n`).join(""));
  const summary = unwrap(await saveList([csv], files, { types }));
  const folder = `${listPath}.site`;
  await writePublishedList(files, folder, { summary });
  await record(name, summary.root);
  const provenOf = async (key) => unwrap(await findRow(files, { ...summary, key }));
  return { name, rows, folder, root: summary.root, provenOf };
}

/** Serves a folder below /lists/. `send` may answer otherwise than with a file's text. */
async function hostOf(
  folder: string,
  send = (response: ServerResponse, text: string): unknown => response.end(text),
) {
  const requests: string[] = [];
  const { url, close } = await loopbackServer((request, response) => {
    requests.push(request.url);
    const file = join(folder, request.url.replace(/^\/lists\/|\?.*/g, ""));
    if (existsSync(file)) send(response, readFileSync(file, "utf8"));
    else response.writeHead(404).end();
  });
  return { url: `${url}/lists`, requests, close };
}

describe.each([
  [PAYOUT],
  [["bytes32"]],
  [["int64", "bool", "bytes3", "address"]],
  [["bytes7", "int256", "uint8"]],
])("with the types %j", (types) => {
  test.each([1, 2, 3, 4, 5, 7, 600])(
    `OpenZeppelin's MerkleProof accepts the proofs of %i rows, at seed ${SEED}`,
    async (count) => {
      const { name, rows, folder, root, provenOf } = await agreedList(count, types);
      const { url } = await hostOf(folder);
      const tree = StandardMerkleTree.of(rows, types);
      expect(root).toBe(tree.root);
      await probe.write("pin", cluster.recorder, name);
      const parameters = types.map((type) => ({ type }));
      for (const row of rows.slice(0, 12)) {
        const proven = await provenOf(row[0]);
        expect(proven.proof).toEqual(tree.getProof(row));
        const encoded = encodeAbiParameters(parameters, row);
        expect(await probe.refusal("spendRow", name, encoded, proven.proof)).toBeNull();
        await verifyRow(cluster, name, { row, proof: proven.proof }, "latest", { types });
        const fetched = await fetchRow(cluster, name, { url, key: row[0] }, "latest", { types });
        expect(fetched).toEqual(proven);
      }
    },
  );
});

const refusal = (code: string) => ({ name: "VerificationError", code });

describe("verifyRow", () => {
  test("refuses another row, list or block", async () => {
    const [list, other] = [await agreedList(5), await agreedList(5)];
    const [[to, amount], [someoneElse]] = list.rows;
    const { row, proof } = await list.provenOf(to);
    for (const [name, presented, block, code] of [
      [list.name, { row: [to, amount ^ 1n], proof }, "latest", "NOT_IN_LIST"],
      [list.name, { row: [someoneElse, amount], proof }, "latest", "NOT_IN_LIST"],
      [list.name, { row, proof: proof.slice(1) }, "latest", "NOT_IN_LIST"],
      [other.name, { row, proof }, "latest", "NOT_IN_LIST"],
      [list.name, { row, proof }, 1n, "NOT_RECORDED"],
      ["unasked", { row, proof }, "latest", "NOT_RECORDED"],
    ])
      await expect(verifyRow(cluster, name, presented, block)).rejects.toMatchObject(refusal(code));
  });

  test("takes no types from the row's sender, and names what is malformed", async () => {
    const { name, rows, provenOf } = await agreedList(2);
    const { row, proof } = await provenOf(rows[0][0]);
    const asNumbers = {
      row: row.map((cell) => BigInt(cell)),
      proof,
      types: ["uint256", "uint256"],
    };
    for (const [presented, message] of [
      [asNumbers, /^row: .*is not an address/],
      [{ row: [row[0], 1e18], proof }, /^row: .*may have been rounded/],
      [{ row: row.slice(1), proof }, /^row: .*1 cells/],
      [{ proof }, /^row must be an array/],
      [{ row, proof: ["0x12"] }, /^proof must be an array/],
    ])
      await expect(verifyRow(cluster, name, presented, "latest")).rejects.toThrow(message);
  });
});

describe("fetchRow", () => {
  test("downloads only the manifest and one shard, with the URL's query", async () => {
    const { name, rows, folder } = await agreedList(1_000);
    const { url, requests } = await hostOf(folder);
    const [to, amount] = rows[0];
    const wanted = { url: `${url}/?signature=1`, key: getAddress(to) };
    expect((await fetchRow(cluster, name, wanted, "latest")).row).toEqual([to, `${amount}`]);
    expect(requests).toEqual([
      "/lists/manifest.json?signature=1",
      expect.stringMatching(/^\/lists\/rows\/\d\.json\?signature=1$/),
    ]);
    for (const digit of ["0", "7", "f"]) {
      const key = `0x${digit.repeat(40)}`;
      expect(await fetchRow(cluster, name, { url, key }, "latest")).toBeNull();
    }
  });

  test("with the pinned root, a second record of the name hinders no claim", async () => {
    const { name, rows, folder } = await agreedList(3);
    const { root } = StandardMerkleTree.of(rows, PAYOUT);
    const forged = keccak256("0x01");
    await record(name, forged, 2);
    const wanted = { url: (await hostOf(folder)).url, key: rows[0][0] };
    const fetchWith = (options) => fetchRow(cluster, name, wanted, "latest", options);
    await expect(fetchWith({})).rejects.toThrow("attempts 1, 2");
    const found = await fetchWith({ root });
    expect(found.row).toEqual(rows[0].map(String));
    await verifyRow(cluster, name, found, "latest", { root });
    await expect(fetchWith({ root: forged })).rejects.toMatchObject({ code: "WRONG_FILES" });
    await expect(fetchWith({ root: toHex(0, { size: 32 }) })).rejects.toThrow("pinned no list");
    for (const wrong of ["", null, "0x12"])
      await expect(fetchWith({ root: wrong })).rejects.toThrow(TypeError);
  });

  test("trusts the chain, and not the host", async () => {
    const [list, other] = [await agreedList(3), await agreedList(3)];
    const fetchFrom = async (key, ...host: Parameters<typeof hostOf>) =>
      await fetchRow(cluster, list.name, { url: (await hostOf(...host)).url, key }, "latest");
    const replacing = (text, instead) => (response, file) =>
      response.end(file.replace(text, instead));
    const [[to, amount], [thief]] = [list.rows[0], other.rows[0]];
    for (const host of [
      [to, list.folder, replacing(`${amount}`, "1")],
      [thief, other.folder],
      [thief, other.folder, replacing(other.root, list.root)],
    ])
      await expect(fetchFrom(...host)).rejects.toMatchObject(refusal("WRONG_FILES"));
    await record(list.name, other.root, 2);
    await expect(fetchFrom(to, list.folder)).rejects.toThrow("attempts 1, 2");
  });

  test("a host's failure is neither a missing row nor a forgery, and shows no secret", async () => {
    const { name, rows, folder } = await agreedList(1);
    const endless = (response: ServerResponse) => {
      const more = () => response.write(" ".repeat(1 << 20));
      response.on("drain", more);
      more();
    };
    const closed = await hostOf(folder);
    for (const [host, reason] of [
      [await hostOf(join(folder, "elsewhere")), "HTTP 404"],
      [await hostOf(folder, (response) => response.end("<html>")), "it is not JSON"],
      [await hostOf(folder, endless), "is longer than"],
      [closed, "ECONNREFUSED"],
    ]) {
      if (host === closed) closed.close();
      const wanted = { url: `${host.url}?signature=s3cret`, key: rows[0][0] };
      const error = await fetchRow(cluster, name, wanted, "latest").catch((thrown) => thrown);
      expect(error).not.toBeInstanceOf(VerificationError);
      expect(error.message).toMatch(/^can't read manifest.json from 127/);
      expect(error.message).toContain(reason);
      expect(error.message).not.toContain("s3cret");
    }
  });

  test("refuses a malformed key or URL before it sends a request", async () => {
    const { url, requests } = await hostOf(scratchFile("none"));
    const key = `0x${"1".repeat(40)}`;
    for (const wanted of [
      { url, key: "0x12" },
      { url: "lists/17", key },
      { url: url.replace("http", "ftp"), key },
      { url: url.replace("//", "//user:password@"), key },
    ])
      await expect(fetchRow(cluster, "unasked", wanted, "latest")).rejects.toThrow(TypeError);
    expect(requests).toEqual([]);
  });
});

test.each([
  [undefined, sha256, "keccak256"],
  ["keccak256", keccak256, "sha256"],
])(
  "verifyDocument with the algorithm %s takes only the exact bytes",
  async (algorithm, hash, other) => {
    const name = `report-${algorithm}`;
    const document = Buffer.from("total: 17\n");
    const verify = (bytes, options = { algorithm }) =>
      verifyDocument(cluster, name, bytes, "latest", options);
    await expect(verify(document)).rejects.toMatchObject(refusal("NOT_RECORDED"));
    await record(name, hash(document));
    await verify(document);
    await expect(verify(Buffer.from("total: 17\r\n"))).rejects.toMatchObject(
      refusal("WRONG_VALUE"),
    );
    await expect(verify(document, { algorithm: other })).rejects.toMatchObject(
      refusal("WRONG_VALUE"),
    );
    await expect(verify(toHex(document))).rejects.toThrow("must be a Uint8Array");
    await expect(verify(document, { algorithm: "md5" })).rejects.toThrow("algorithm must be");
  },
);
