import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toBase64, unwrap, utf8 } from "@quorate/core";
import { addressOf, nodeAt, nodeVoteSigner, testCluster, vote } from "@quorate/testkit";
import { beforeEach, expect, test } from "vitest";
import { audit } from "../../audit.ts";
import { voteClaims } from "../../claims.ts";
import { LedgerCopy } from "../../copy.ts";
import { cosignerKey, MANIFEST } from "../../documents.ts";
import { createMemoryLedgerStore } from "../../memory-store.ts";
import { cosignNote, formatNote, signNote } from "../../tlog/note.ts";
import { createLedgerDirectory } from "../directory.ts";
import { auditIntoCopy } from "./audited-copy.ts";
import { openAuditIndex } from "./index-file.ts";

const cluster = testCluster({ trustees: 5, threshold: 4 });
const { set } = cluster;
const writer = nodeVoteSigner(new Uint8Array(32));
const VOTED_MS = vote(cluster, 0, "tx", 7).vote.issuedAtMs;
const LATER_MS = VOTED_MS + 3 * 86_400_000;

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "quorate-audit-"));
  return () => rmSync(directory, { recursive: true });
});

const resume = (files, options = {}) => auditIntoCopy(files, directory, options, cluster);
const inFull = async (files) => (await audit(files, {}, cluster)).report;

/** A ledger whose trustees cosign whatever the fold admits. */
async function begin() {
  const store = createMemoryLedgerStore();
  const copy = await LedgerCopy.load(store, cluster);
  const add = (claim, placed = false) => unwrap(copy.offer(claim, { ...copy.fold.cursor, placed }));
  const cast = (txId, values) => {
    for (const [i, value] of values.entries())
      if (value !== null) add(voteClaims([vote(cluster, i, txId, value)], cluster.verify)[0]);
  };
  const open = (year) => {
    const { clusterId, chainId, fingerprint: charter } = set;
    const previous = copy.head && { ...copy.head, root: toBase64(copy.head.root) };
    const shard = {
      clusterId,
      chainId,
      charter,
      contract: addressOf("11"),
      lineage: "1",
      timeMs: 0,
    };
    add({ type: "shard", ...shard, year, previous, before: previous?.size ?? 0 }, true);
    add({ type: "writer", key: toBase64(writer.publicKey) }, true);
    cast(`early-${year}`, [7, 7]);
    add({ type: "charter", charter: { charter: set, signatures: [] } }, true);
  };
  const certify = async (timeMs = VOTED_MS) => {
    await copy.flush();
    const text = copy.checkpoint();
    const log = { type: "log", name: text.split("\n")[0], publicKey: writer.publicKey };
    const seconds = Math.floor(timeMs / 1_000);
    const cosignatures = set.trustees.map((one, i) =>
      cosignNote(text, cosignerKey(one, set), (m) => nodeAt(cluster, i).signer.sign(m), seconds),
    );
    const signatures = [signNote(text, log, (m) => writer.sign(m)), ...cosignatures];
    await store.put("checkpoint", formatNote({ text, signatures }));
    return store;
  };
  open(2027);
  return {
    cast,
    open,
    certify,
    decide: (txId, value) => add({ type: "decisions", decisions: [{ txId, value, reason: null }] }),
    final: (txId, value) =>
      add({ type: "final", submission: null, results: [{ txId, value }] }, true),
    pad: (count) => Array.from({ length: count }, () => add({ type: "evidence", data: "" })),
  };
}

test("a resumed audit reports what a full one does, and its copy stays a whole ledger", async () => {
  const ledger = await begin();
  const steps = [
    () => ledger.cast("a", [8, 7]),
    () => ledger.cast("a", [null, null, 7, 7, 7]),
    () => ledger.pad(600),
    () => ledger.decide("a", 7n),
    () => {},
    async () => {
      ledger.pad(200);
      await ledger.certify();
      ledger.open(2028);
    },
    () => ledger.final("a", 7n),
  ];
  let audited;
  for (const step of steps) {
    await Promise.resolve(step());
    const files = await ledger.certify(step === steps.at(-1) ? LATER_MS : VOTED_MS);
    const full = await inFull(files);
    expect(full.verdict).toBe("PASS");
    expect(await resume(files)).toEqual({ ...full, resumedAfter: audited });
    expect(await inFull(createLedgerDirectory(directory))).toEqual(full);
    audited = Object.values(full.entries).reduce((a, b) => a + b);
  }
  const { remarks } = await resume(await ledger.certify(LATER_MS));
  expect(remarks.join()).toMatch(/despite dissent.*early-2027 has no outcome/);
});

test("it remembers results that the fold has forgotten, and a failure changes nothing", async () => {
  const ledger = await begin();
  ledger.cast("a", [7, 7, 7, 7]);
  ledger.decide("a", 7n);
  const passed = await resume(await ledger.certify());
  const files = globSync("**", { cwd: directory });

  expect((await resume(await ledger.certify(LATER_MS))).problem).toMatch(/a is neither final/);
  ledger.open(2028);
  for (const txId of ["b", "a"]) {
    ledger.cast(txId, [8, 8, 8, 8]);
    ledger.decide(txId, 8n);
  }
  expect((await resume(await ledger.certify())).problem).toMatch(/a has the result 7 already/);

  expect(globSync("**", { cwd: directory })).toEqual(files);
  expect(await resume(createLedgerDirectory(directory))).toMatchObject(passed);
});

test("another history fails at its first other entry, also for a copy without an index", async () => {
  const [ours, theirs] = [await begin(), await begin()];
  ours.cast("a", [7, 7, 7]);
  theirs.cast("a", [7, 8, 7, 7]);
  await resume(await ours.certify());
  for (let run = 0; run < 2; run++) {
    expect((await resume(await theirs.certify())).problem).toMatch(/^entry 6 .* two histories/);
    rmSync(join(directory, "audit.sqlite"));
  }
  expect(await resume(await ours.certify())).toEqual(await inFull(await ours.certify()));
});

test("a history that extends an earlier copy, but not the index, fails", async () => {
  const [ours, theirs, common] = [await begin(), await begin(), await begin()];
  ours.cast("a", [7, 7, 7]);
  theirs.cast("a", [7, 8, 7, 7]);
  await resume(await ours.certify());
  rmSync(join(directory, "checkpoint"));
  const { problem } = await resume(await theirs.certify(), { since: await common.certify() });
  expect(problem).toMatch(/does not extend .* that passed an earlier audit/);
});

test("the first charter and the manifest are verified again", async () => {
  const files = await (await begin()).certify();
  await resume(files);
  expect((await resume(files, { charter: "0x00" })).problem).toMatch(/you trust another/);
  const forged = utf8(`${readFileSync(join(directory, MANIFEST), "utf8")} `);
  const read = async (path) => (path === MANIFEST ? forged : files.read(path));
  expect((await resume({ name: "it", read })).problem).toMatch(/manifest does not follow/);
});

test("entries beyond the checkpoint are not kept, for they are unverified", async () => {
  const [ours, mirror] = [await begin(), await begin()];
  const checkpoint = await (await ours.certify()).read("checkpoint");
  ours.cast("a", [7]);
  for (const one of [ours, mirror]) one.pad(300);
  const longer = await mirror.certify();
  const read = async (path) =>
    path === "checkpoint" ? checkpoint : path.includes(".p/") ? null : longer.read(path);
  expect((await resume({ name: "it", read })).verdict).toBe("PASS");
  await resume(await ours.certify());
  expect(await inFull(createLedgerDirectory(directory))).toEqual(
    await inFull(await ours.certify()),
  );
});

test("a folder with other files, a node's ledger and a copy in use are refused", async () => {
  const files = await (await begin()).certify();
  writeFileSync(join(directory, "notes.txt"), "");
  await expect(resume(files)).rejects.toThrow(/no audit's copy/);
  using _held = openAuditIndex(join(directory, "audit.sqlite"));
  await expect(resume(files)).rejects.toThrow(/another audit uses/);
  writeFileSync(join(directory, "head.json"), "");
  await expect(resume(files)).rejects.toThrow(/a node's own ledger/);
});
