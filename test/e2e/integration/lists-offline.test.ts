// What a guardian and a recipient do without a node and without a chain.

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { StandardMerkleTree } from "@openzeppelin/merkle-tree";
import { unwrap } from "@quorate/core";
import { appCommand } from "@quorate/dev/cluster";
import { saveList, writePublishedList } from "@quorate/platform/files/lists";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";

const [ADA, BOB] = ["a", "b"].map((digit) => `0x${digit.repeat(40)}`);
const types = ["address", "uint256", "uint64"] as const;
const ROWS = [
  [ADA, "1500", "25"],
  [BOB, "2000", "10"],
];
const tree = StandardMerkleTree.of(ROWS, [...types]);

function documents(...words: string[]) {
  const line = [...appCommand("@quorate/cli"), "documents", ...words, "--types", types.join(",")];
  return spawnSync(process.execPath, line, { encoding: "utf8" });
}

test("`documents root` gives a file's root, count and totals, or its bad line", () => {
  const file = scratchFile("list.csv");
  writeFileSync(file, `${ADA},1.5,2.5\n${BOB},2,1\n`);
  expect(JSON.parse(documents("root", file, "--decimals", "3,1", "--json").stdout)).toMatchObject({
    valueHex: tree.root,
    rows: 2,
    totals: [null, "3500", "35"],
  });
  expect(documents("root", file)).toMatchObject({
    status: 2,
    stdout: "",
    stderr: expect.stringMatching(/has no root:\s+line 1: /),
  });
});

test("`documents row --root` proves a row against that root only", async () => {
  const listPath = scratchFile("list");
  const files = { listPath, indexPath: `${listPath}.index` };
  const summary = unwrap(await saveList([Buffer.from(ROWS.join("\n"))], files, { types }));
  const site = `${listPath}.site`;
  await writePublishedList(files, site, { summary, name: "q" });
  const rowUnder = (root: string, from = site) =>
    documents("row", "q", ADA, "--args", "--from", from, "--root", root);
  expect(rowUnder(tree.root).stdout).toBe(`${ADA} 1500 25 [${tree.getProof(0).join(",")}]\n`);
  expect(rowUnder(`0x${"1".repeat(64)}`)).toMatchObject({ status: 1, stdout: "" });
  expect(rowUnder(tree.root, `${site}/manifest.json`).status).toBe(0);
  expect(JSON.parse(documents("root", `${site}/list.csv`, "--json").stdout).valueHex).toBe(
    tree.root,
  );
});
