import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeVoteSigner, scratchFile, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { audit } from "../audit.ts";
import { LedgerCopy } from "../copy.ts";
import { MANIFEST } from "../documents.ts";
import { sampleLedger } from "../sample.ts";
import { createLedgerDirectory } from "./directory.ts";
import { findLedgerDamage } from "./find-damage.ts";

const crypto = testCluster({ trustees: 5, threshold: 4 });
const NEWER = /manifest\.jsonld .*version 7, .* version 1\b/;

async function ledgerWithManifest(edit) {
  const directory = scratchFile("ledger");
  const store = createLedgerDirectory(directory);
  await sampleLedger({ transactions: 2, frameVotes: 2, signerOf: nodeVoteSigner, store }, crypto);
  const path = join(directory, MANIFEST);
  writeFileSync(path, edit(readFileSync(path, "utf8")));
  return { directory, files: createLedgerDirectory(directory) };
}

const toNewer = (text) => text.replace('"1.0.0"', '"7.0.0"');

test("an audit does not accuse the ledger of a newer release", async () => {
  const { files } = await ledgerWithManifest(toNewer);
  const { report } = await audit(files, {}, crypto);
  expect(report).toMatchObject({ verdict: "UNFINISHED", problem: expect.stringMatching(NEWER) });
});

test("no process writes on such a ledger, or repairs it", async () => {
  const { directory, files } = await ledgerWithManifest(toNewer);
  await expect(LedgerCopy.load(files, crypto).then(() => "loaded")).rejects.toThrow(NEWER);
  await expect(findLedgerDamage(directory)).rejects.toThrow(NEWER);
});

test("a cut manifest stops no process", async () => {
  const { directory, files } = await ledgerWithManifest((text) => text.slice(0, 40));
  expect((await LedgerCopy.load(files, crypto)).head).not.toBeNull();
  expect(await findLedgerDamage(directory)).toBeNull();
});
