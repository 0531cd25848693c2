import { readFileSync, writeFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { utf8 } from "@quorate/core";
import { readTrusteeSet, verifyEvidenceFile, verifyStoredEvidence } from "@quorate/legacy/evidence";
import { verifyEd25519 } from "@quorate/platform/crypto";
import { JSON_SAVINGS, scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { PRECHARTER_EVIDENCE_FILE } from "./lib/fixtures.ts";
import { CURRENT } from "./lib/releases.ts";

const { run } = await CURRENT.load("cli/src/program.ts");
const { recordingTerminal } = await CURRENT.load("cli/src/testing/test-terminal.ts");
const { genuine, altered } = JSON.parse(String(gunzipSync(readFileSync(PRECHARTER_EVIDENCE_FILE))));
const [doubleVote] = genuine;
const { clusterId, trusteeSets, evidence } = JSON.parse(doubleVote.text);
const cluster = { clusterId, ...trusteeSets[0] };

function saved(name, content) {
  const path = scratchFile(name);
  writeFileSync(path, content);
  return path;
}

async function verify(content, ...flags) {
  const terminal = recordingTerminal();
  const code = await run(["evidence", "verify", saved("e.json", content), ...flags], terminal);
  return { code, text: terminal.stdout() + terminal.stderr() };
}

test.each(genuine)(
  "$verdict.value.type gets its old verdict, however it was saved",
  async ({ text, verdict }) => {
    for (const [how, save] of Object.entries(JSON_SAVINGS)) {
      const pins = verdict.value.sets.map(({ fingerprint }) => `--set-fingerprint=${fingerprint}`);
      const { files } = JSON.parse((await verify(save(text), ...pins, "--json")).text);
      expect(files, how).toMatchObject([{ ok: true, pinned: true, ...verdict.value }]);
    }
  },
);

test("a file that its exporter altered is good only if the old release called it good", () => {
  expect(altered.filter(({ verdict }) => !verdict.ok).length).toBeGreaterThan(200);
  for (const { text, verdict } of altered)
    expect(verifyEvidenceFile(utf8(text), verifyEd25519).value, verdict.error).toEqual(
      verdict.value,
    );
});

test("a file that was changed after its export is not good", async () => {
  const changed = doubleVote.text.replace('"detectedAt": "20', '"detectedAt": "21');
  expect(await verify(changed)).toEqual({
    code: 1,
    text: expect.stringContaining("signature is not valid"),
  });
});

test("the old flags pin the trustee set", async () => {
  const { text, verdict } = doubleVote;
  const good = { code: 0, text: expect.stringContaining("under the trustee set of epoch 1") };
  const foreign = { code: 1, text: expect.stringContaining("not one that you named") };
  const fingerprint = verdict.value.sets[0].fingerprint.toUpperCase();
  expect(await verify(text, "--set-fingerprint", fingerprint)).toEqual(good);
  for (const [how, save] of Object.entries(JSON_SAVINGS)) {
    const file = saved("cluster.json", save(JSON.stringify(cluster, null, 2)));
    expect(await verify(text, "--cluster", file), how).toEqual(good);
  }
  const other = saved("other.json", JSON.stringify({ ...cluster, threshold: 4 }));
  expect(await verify(text, "--cluster", other)).toEqual(foreign);
  expect(await verify(text, "--set-fingerprint", "ab".repeat(32))).toEqual(foreign);
  expect(await verify(text, "--charter", `0x${"ab".repeat(32)}`)).toEqual(foreign);
  expect(await verify(text, "--set-fingerprint", "abc")).toMatchObject({ code: 2 });
  expect(await verify(text, "--cluster", saved("empty.json", "{}"))).toMatchObject({ code: 2 });
});

test("stored evidence verifies with its keys in any order, and only under its own cluster", () => {
  const reordered = Object.fromEntries(Object.entries(evidence).toReversed());
  const under = (json) =>
    verifyStoredEvidence(reordered, new Map([[1, readTrusteeSet(json).value]]), verifyEd25519);
  expect(under(cluster).value.sentence).toBe(doubleVote.verdict.value.finding);
  expect(under({ ...cluster, clusterId: "other" }).error).toContain("is for cluster");
});
