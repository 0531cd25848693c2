import { hash } from "node:crypto";
import { mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  addTrustee,
  changeRules,
  charterToJson,
  makeCharter,
  recordKeyOf,
  removeTrustee,
  renewCharter,
  unwrap,
} from "@quorate/core";
import { OldIdList } from "@quorate/legacy/old-ids";
import { loadCharter } from "@quorate/platform/files";
import { addressOf, testCluster } from "@quorate/testkit";
import { afterAll, expect, test } from "vitest";
import { checkFollows } from "../../packages/core/src/chain/certificate.ts";
import { writeList } from "../../packages/legacy/src/list/write-list.ts";
import { reviewIds } from "../../packages/legacy/src/migration/review.ts";
import { readJournals } from "../../packages/legacy/src/source/journals.ts";

const folder = mkdtempDisposableSync(join(tmpdir(), "quorate-old-ids-"));
afterAll(() => folder.remove());
const file = join(folder.path, "file");
const sha256 = () => `0x${hash("sha256", readFileSync(file))}`;

async function listOf(txIds: readonly string[], state = "DECIDED"): Promise<OldIdList> {
  const unknown = { blockNumber: null, txHash: null };
  const ids = txIds
    .map((txId, i) => ({
      key: recordKeyOf("old", txId),
      txId,
      state,
      value: `${i}`,
      ...unknown,
    }))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const header = { clusterId: "old", chainId: 1, contractAddress: addressOf("11"), bans: [] };
  await writeList(file, { ...header, ids: ids.length }, ids);
  return await OldIdList.open(file, sha256());
}

test.each([0, 1, 2, 1_000])("a list of %i ids has each of them, and no other", async (count) => {
  const txIds = Array.from({ length: count }, (_, i) => `id-${i}`.padEnd(i % 129, "x"));
  const list = await listOf(txIds);
  expect(txIds.filter((txId) => !list.has(txId))).toEqual([]);
  expect(["new", ...txIds].filter((txId) => list.has(txId.toUpperCase()))).toEqual([]);
  expect(await list.find("new")).toBeNull();
  for (const [i, txId] of txIds.entries()) expect((await list.find(txId))?.value).toBe(`${i}`);
});

test("an open list answers after its file is deleted", async () => {
  const list = await listOf(["a"]);
  rmSync(file);
  expect(await list.find("a")).toMatchObject({ state: "DECIDED" });
});

test("another list, a missing one and a newer one are refused", async () => {
  await listOf(["a", "b"]);
  const named = sha256();
  await listOf(["a"]);
  await expect(OldIdList.open(file, named)).rejects.toThrow(`but ${file} has ${sha256()}`);
  await expect(OldIdList.open(`${file}.not`, named)).rejects.toThrow(
    /file\.not .* from any trustee/,
  );
  writeFileSync(file, '{"format":"quorate-old-ids/2"}\n');
  await expect(OldIdList.open(file, sha256())).rejects.toThrow(/run the newer release/);
});

test.each([
  ["DECIDED", "ABORTED", 1],
  ["DECIDED", "OPEN", 1],
  ["DISPUTED", "ABORTED", 1],
  ["DECIDED", "DISPUTED", 0],
  ["OPEN", "ABORTED", 0],
])("an id that is %s and listed as %s gives %i faults", async (state, listed, count) => {
  const list = await listOf(["a"], listed);
  const known = [{ ...(await list.find("a")), state }];
  const { faults } = await reviewIds(list, { count: 1, all: () => known.values() });
  expect(faults).toHaveLength(count);
});

test("an old journal keeps every whole vote, however it was saved", () => {
  const idsIn = (text: string) => {
    writeFileSync(file, text);
    return readJournals({ journalFile: file, accusationsFile: `${file}.not` }).votes.map(
      ({ txId }) => txId,
    );
  };
  for (const text of [
    "a 1\nb 2",
    "a 1 \r\n \r\nb 2\r\n",
    "# older entries were dropped\na 1\nb 2\ntor",
  ])
    expect(idsIn(text), text).toEqual(["a", "b"]);
  expect(() => idsIn("a 1\nb\n")).toThrow(/damaged at line 2/);
});

test.each([
  ["a 1\n", '{"kind":"conflict"}\r\n\r\n', []],
  ["", "", [/is missing or empty/]],
  ["a 1\n", '{}\n{"kind":"conflict"},\n', [/damaged at line 2/]],
  ["a 1\n", '[{"kind":"conflict"}]\n', [/damaged at line 1/]],
])("journals that may have lost something are reported: %j, %j", (votes, accusations, expected) => {
  const accusationsFile = `${file}.accusations`;
  writeFileSync(file, votes);
  writeFileSync(accusationsFile, accusations);
  const { warnings } = readJournals({ journalFile: file, accusationsFile });
  expect(warnings).toEqual(expected.map((pattern) => expect.stringMatching(pattern)));
});

const { set } = testCluster({ trustees: 5, threshold: 3 });
const [offender, ...trustees] = set.trustees;
const precharter = { oldIdsSha256: `0x${"ab".repeat(32)}`, banned: [offender.peerId] };
const first = unwrap(makeCharter({ ...set, trustees, precharter }));
const TERMS = { validUntilSeconds: 1 };

test("every later charter keeps the list and the bans", () => {
  const changes = [
    renewCharter(first, TERMS),
    removeTrustee(first, trustees[0].nodeId, TERMS),
    changeRules(first, { settleMs: 1 }, TERMS),
  ];
  const others = [
    undefined,
    { ...precharter, banned: [] },
    { ...precharter, oldIdsSha256: set.document },
  ];
  for (const next of changes.map(unwrap)) {
    expect(next.precharter).toEqual(precharter);
    expect(checkFollows(first, next).ok).toBe(true);
    for (const other of others) {
      const changed = unwrap(makeCharter({ ...next, precharter: other }));
      expect(changed.fingerprint).not.toBe(next.fingerprint);
      expect(checkFollows(first, changed).error).toMatch(/changes the old ids or bans/);
    }
  }
  const back = addTrustee(first, { ...offender, nodeId: "another-name" }, TERMS);
  expect(back.error).toEqual([expect.stringContaining("banned with proof")]);
});

test.each([64, 256])("the charter's file keeps the list, at %i bits", (valueBits) => {
  const signed = { charter: unwrap(makeCharter({ ...first, valueBits })), signatures: [] };
  writeFileSync(file, JSON.stringify(charterToJson(signed)));
  expect(unwrap(loadCharter(file))).toEqual(signed);
});
