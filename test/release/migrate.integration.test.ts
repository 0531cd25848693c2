import { hash } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { readCharter, unwrap } from "@quorate/core";
import { startAnvil } from "@quorate/devkit";
import { readEtcdPrefix, toolDependencies } from "@quorate/localcluster";
import { SILENT } from "@quorate/ports";
import { loadSettings, nodeSchema } from "@quorate/settings";
import { withEtcdSnapshot } from "@quorate/store-etcd";
import { migrate } from "@quorate/store-postgres";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { findResumable } from "../../packages/cli/src/dev/last-run.ts";
import { prepareKeptFiles } from "../../packages/node/src/kept-files.ts";
import { writesInSnapshot } from "../../packages/precharter/src/source/etcd-snapshot.ts";
import {
  attempt,
  editJson,
  HONEST,
  type PrecharterWorld,
  quorate,
  readJsonFile,
  startPrecharterWorld,
} from "./lib/precharter-world.ts";

const NAME = ["--name", "new"];
const ONE = "trustee-1";

let world: PrecharterWorld;
let main: ReturnType<PrecharterWorld["migration"]>;
let report;
let sourceBefore;

const filesIn = (directory: string) =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => `${path} ${hash("sha256", readFileSync(path))}`);

const source = async () => ({
  files: ["cluster", "backup"].map((name) => filesIn(world.path(name))),
  etcd: await readEtcdPrefix(world.etcdUrl, "/"),
  postgres: (await world.sql("SELECT database_to_xml(true, false, '')")).rows,
});

function rowsIn(file: string, table: string) {
  using database = new DatabaseSync(file, { readOnly: true });
  return database
    .prepare(`SELECT * FROM "${table}" ORDER BY 1, 2`)
    .all()
    .map((row) => ({ ...row }));
}

async function expectRefusal(words: readonly string[], message: RegExp) {
  const { code, output } = await attempt(...words);
  expect(output).toMatch(message);
  expect(code).not.toBe(0);
}

let copies = 0;
/** The main migration after step 2, to be changed freely. */
function copyOfMain() {
  const folder = `copy-${++copies}`;
  cpSync(world.path("main"), world.path(folder), { recursive: true });
  return world.migration(folder);
}

beforeAll(async () => {
  world = await startPrecharterWorld();
  sourceBefore = await source();
  main = await world.prepared("main");
  report = await quorate(...main.cluster(), ...NAME);
});
afterAll(() => world?.stop());

describe("the operator's step", () => {
  test("every row is accounted for, alike from the servers and from the backup", async () => {
    const other = await world.prepared("from-backup");
    const second = await quorate(...other.cluster(), ...NAME, "--backup", world.path("backup"));
    expect(second.oldIdsSha256).toBe(report.oldIdsSha256);
    const [live, restored] = [main, other].map(({ out }) => join(out, "old-history.db"));
    const { tables } = readJsonFile(world.path("backup", "manifest.json")).postgres;
    expect(tables).toHaveLength(22);
    for (const { name, rows } of tables) {
      expect(report.rows[name], name).toBe((await world.sql(`TABLE quorate_old.${name}`)).rowCount);
      expect(rowsIn(restored, name), name).toHaveLength(rows);
      // A backup is noted after it was made.
      if (name !== "backup_made") expect(rowsIn(restored, name), name).toEqual(rowsIn(live, name));
    }
    const keys = sourceBefore.etcd.map(({ key, value }) => ({
      key: key.replace("/quorate/old/", ""),
      value,
    }));
    expect(rowsIn(live, "etcd")).toEqual(keys);
    expect(rowsIn(restored, "etcd")).toEqual(keys);
    expect(rowsIn(restored, "ban_lifts")).toMatchObject([{ reason: "a typo in C:\\vötes" }]);
    const journals = HONEST.map((name) =>
      readFileSync(world.path("cluster", name, "votes.journal")),
    );
    expect(report.rows.journal_vote).toBe(journals.join("").split("\n").length - 1);
  });

  test("the list has the ids of every source, and the unfinished ones are reported", async () => {
    expect(report.ids).toEqual({ RECORDED: 3, ABORTED: 3, OPEN: 3, DECIDED: 0, DISPUTED: 0 });
    expect(new Set(report.unfinished.map(({ txId }) => txId))).toEqual(
      new Set(["only-in-journal", "open", "reached"]),
    );
    const sha256 = hash("sha256", readFileSync(join(main.out, "old-ids.txt")));
    expect(readJsonFile(join(main.out, "charter.json")).document.precharter.oldIdsSha256).toBe(
      `0x${sha256}`,
    );
    const lookUp = (id: string) => ["migrate", "lookup", id, "--dir", main.out];
    const { contractAddress } = readJsonFile(world.submitterFile).chain;
    expect(await quorate(...lookUp("only-on-chain"))).toMatchObject({
      value: "77",
      contractAddress,
    });
    const paid = await quorate(...lookUp("paid-2"));
    expect(paid).toMatchObject({ state: "RECORDED", value: "18446744073709551615" });
    expect(paid.history.vote_history).toHaveLength(3);
    const { history } = await quorate(...lookUp("double"));
    expect(history.byzantine_violations).toMatchObject([{ violation_type: "DOUBLE_VOTING" }]);
    await expectRefusal(lookUp("paid"), /did not use paid/);
  });

  test("a ban with proof stays, even if it was deleted from etcd", async () => {
    const proofs = sourceBefore.etcd.filter(({ key }) => /\/(banned|violations)\//.test(key));
    onTestFinished(
      async () => void (await Promise.all(proofs.map((one) => world.etcd("put", one)))),
    );
    for (const { key } of proofs) await world.etcd("deleterange", { key });
    const other = await world.prepared("unbanned");
    await quorate(...other.prepare("trustee-5"));
    const second = await quorate(...other.cluster([...HONEST, "trustee-5"]), ...NAME);
    expect(report.bans).toMatchObject([{ nodeId: "trustee-5", reason: "DOUBLE_VOTING" }]);
    expect(second.bans).toEqual(report.bans);
    expect(second.charter.trustees.map(({ nodeId }) => nodeId)).toEqual(HONEST);
  });

  test("an id that was sent, or whose log is missing, is not called open", async () => {
    const key = "/quorate/old/decisions/reached";
    onTestFinished(() => world.etcd("deleterange", { key }));
    await world.etcd("put", { key, value: "SUBMIT:6" });
    const other = await world.prepared("late-logs");
    const config = world.path("late-logs", "submitter.json");
    cpSync(world.path("cluster", "submitter"), world.path("late-logs"), { recursive: true });
    editJson(config, ({ chain }) => (chain.deployedAtBlock = 1_000_000));
    const second = await quorate(...other.cluster(), ...NAME, "--config", config);
    expect(second.ids).toMatchObject({ RECORDED: 0, DISPUTED: 2, DECIDED: 1 });
    expect(second.warnings).toEqual([expect.stringContaining("lack 2 confirmed results")]);
    await expectRefusal([...other.join(ONE), "--accept-changes"], /the list lacks old ids/);
  });

  test("proof that only a journal holds bans too, and a forged one does not", async () => {
    const proofs = sourceBefore.etcd.filter(({ key }) => /\/(banned|violations)\//.test(key));
    onTestFinished(
      async () => void (await Promise.all(proofs.map((one) => world.etcd("put", one)))),
    );
    for (const { key } of proofs) await world.etcd("deleterange", { key });
    const journal = world.path("cluster", ONE, "accusations.journal");
    onTestFinished(() => writeFileSync(journal, ""));
    const { evidence } = JSON.parse(proofs.find(({ key }) => key.endsWith("DOUBLE_VOTING")).value);
    const { first, second } = evidence;
    const isProven = async (accusation: object) => {
      writeFileSync(journal, `junk\n${JSON.stringify(accusation)}\n`);
      const { changes } = await quorate(...main.join(ONE), "--dry-run");
      return !changes.includes("trustee-5 is left out");
    };
    expect(await isProven({ kind: "conflict", first, second })).toBe(true);
    expect(await isProven({ kind: "violation", entry: { violation: { evidence } } })).toBe(true);
    const forged = { ...second, signature: first.signature };
    expect(await isProven({ kind: "conflict", first, second: forged })).toBe(false);
  });

  test("endpoints must agree on the old contract's records", async () => {
    const empty = await startAnvil();
    onTestFinished(() => empty.stop());
    const other = await world.prepared("endpoints");
    const beside = (url: string) => [
      ...other.cluster(),
      ...NAME,
      "--rpc",
      `${world.rpcUrl},${url}`,
    ];
    await expectRefusal(beside(empty.rpcUrl), /reports other records/);
    expect((await quorate(...beside(world.rpcUrl))).rows.contract_record).toBe(3);
  });

  test("a snapshot is read whole, with long values, rewrites and deletions", async () => {
    // More leaf pages than one branch page can list.
    const writes = Array.from({ length: 600 }, (_, i) => ({
      key: `big/${i % 500}`,
      value: `${i}ü`.repeat(i * 5),
    }));
    await Promise.all(writes.map((write) => world.etcd("put", write)));
    await world.etcd("deleterange", { key: "big/1", range_end: "big/2" });
    const file = world.path("big.snapshot");
    const member = { host: world.etcdUrl, timeoutMs: 60_000 };
    await withEtcdSnapshot(member, toolDependencies(), ({ content }) => writeFile(file, content));
    const read = [...new Map(writesInSnapshot(file))].filter(
      ([key, value]) => key.startsWith("big/") && value !== null,
    );
    const live = await readEtcdPrefix(world.etcdUrl, "big/");
    expect(live).toHaveLength(389);
    expect(new Map(read)).toEqual(new Map(live.map(({ key, value }) => [key, value])));
  });

  test("bad input is refused with its remedy, and leaves nothing", async () => {
    const other = await world.prepared("bad");
    const words = [...other.cluster(), ...NAME];
    const before = filesIn(world.path("bad"));
    await expectRefusal(other.cluster(), /another --etcd or another --name/);
    await expectRefusal([...other.cluster(HONEST.slice(1)), ...NAME], /--without trustee-1/);
    await expectRefusal([...words, "--threshold", "5"], /more than the 4 trustees/);
    await expectRefusal([...words, "--out", world.path("cluster")], /is not empty/);
    await expectRefusal(
      [...other.prepare(ONE), "--out", world.path("cluster", ONE)],
      /is not empty/,
    );
    await expectRefusal([...words, "--config", world.nodeFile(ONE)], /of a pre-charter submitter/);
    cpSync(world.path("backup"), world.path("cut"), { recursive: true });
    appendFileSync(world.path("cut", "etcd.snapshot"), "x");
    await expectRefusal([...words, "--backup", world.path("cut")], /etcd.snapshot is damaged/);
    const key = "/quorate/old/nodes/one";
    onTestFinished(() => world.etcd("deleterange", { key }));
    await world.etcd("put", { key, value: "{}" });
    await expectRefusal(words, /stop them all/);
    expect(filesIn(world.path("bad"))).toEqual(before);
  });
});

describe("a trustee's check", () => {
  test("it joins once the changes are accepted, with its settings and its votes", async () => {
    const copy = copyOfMain();
    await expectRefusal(copy.join(ONE), /the ban of trustee-3 has no proof.*--accept-changes/s);
    expect(existsSync(join(copy.home(ONE), "node.json"))).toBe(false);
    const joined = await quorate(...copy.join(ONE), "--accept-changes");
    expect(joined.changes).toEqual([
      "the ban of trustee-3 has no proof, and ends",
      "clusterId changes from old to new",
      "the list bars ids that your sources do not know: only-in-journal",
    ]);
    expect(joined.charter.rules.deadlineMs).toBe(180_000);
    const { api, network } = readJsonFile(world.nodeFile(ONE));
    const kept = { api: { port: api.port }, network: { listen: network.listen } };
    expect(readJsonFile(join(copy.home(ONE), "node.json"))).toMatchObject(kept);
    const imported = rowsIn(join(copy.home(ONE), "votes.journal"), "vote");
    const lines = readFileSync(world.path("cluster", ONE, "votes.journal"), "utf8")
      .trim()
      .split("\n");
    expect(new Set(imported.map(({ tx_id, value }) => [tx_id, value].join(" ")))).toEqual(
      new Set(lines),
    );
  });

  const without = (pattern: RegExp) => (lines: string[]) =>
    lines.filter((line) => !pattern.test(line));
  test.each([
    { fault: /lacks old ids.*: open/, list: without(/ open$/) },
    { fault: /lacks old ids.*: 0x/, list: without(/RECORDED 77 /) },
    { fault: /lacks old ids.*: only-in-journal/, list: without(/only-in-journal/) },
    {
      fault: /differs from the old contract/,
      list: (all) => all.map((line) => line.replace(" 42 ", " 43 ")),
    },
    { fault: /does not begin with the next key/, list: (all) => all.toReversed() },
    {
      fault: /lacks the proven ban of trustee-5/,
      terms: (document) => document.precharter.banned.pop(),
    },
    {
      fault: /account of trustee-1 is not/,
      terms: ({ trustees }) => (trustees[0].evmAddress = `0x${"1".repeat(40)}`),
    },
  ])("a folder that fits its own hashes is refused: $fault", async ({ fault, list, terms }) => {
    const copy = copyOfMain();
    const file = (name: string) => join(copy.out, "trustee-2", name);
    const [header, ...all] = readFileSync(file("old-ids.txt"), "utf8").trim().split("\n");
    const lines = list?.(all) ?? all;
    const text = [JSON.stringify({ ...JSON.parse(header), ids: lines.length }), ...lines, ""].join(
      "\n",
    );
    writeFileSync(file("old-ids.txt"), text);
    editJson(file("charter.json"), ({ document }) => {
      document.precharter.oldIdsSha256 = `0x${hash("sha256", text)}`;
      terms?.(document);
    });
    const { charter } = unwrap(readCharter(readJsonFile(file("charter.json")), "it"));
    editJson(file("node.json"), (config) => (config.charter = charter.fingerprint));
    const before = filesIn(copy.home("trustee-2"));
    await expectRefusal([...copy.join("trustee-2"), "--accept-changes"], fault);
    expect(filesIn(copy.home("trustee-2"))).toEqual(before);
  });

  test("a missing journal and a contract without records need acceptance", async () => {
    const journal = world.path("cluster", ONE, "votes.journal");
    renameSync(journal, `${journal}.away`);
    onTestFinished(() => renameSync(`${journal}.away`, journal));
    await expectRefusal(
      [...main.join(ONE), "--to-block", "1", "--dry-run", "--json"],
      /show no record in 0x.*there is no vote journal/s,
    );
  });

  test("no key of a trustee reaches the operator", () => {
    const sent = [main.out, join(main.home(ONE), "handover")].flatMap(filesIn);
    const all = sent.map((line) => readFileSync(line.slice(0, -65), "latin1")).join("");
    for (const name of ["node.key", "evm.key", "vote.token"])
      expect(all.includes(readFileSync(join(main.home(ONE), name), "utf8").trim()), name).toBe(
        false,
      );
  });
});

test("a dry run keeps nothing, and a repetition changes nothing", async () => {
  const steps = await world.prepared("twice");
  const cluster = [...steps.cluster(), "--order", "trustees"];
  const joining = [...steps.join(ONE), "--accept-changes"];
  const state = () => filesIn(world.path("twice"));
  for (const words of [steps.prepare("trustee-5"), cluster, joining]) {
    const before = state();
    expect(await quorate(...words, "--dry-run")).toMatchObject({ outcome: "dry-run" });
    expect(state()).toEqual(before);
    await quorate(...words);
    // As the node's first start does.
    if (words === joining) rmSync(join(steps.home(ONE), "blocks", "new"));
    const after = state();
    expect(after).not.toEqual(before);
    await quorate(...words);
    expect(state()).toEqual(after);
  }
  await expectRefusal([...cluster, "--threshold", "4"], /other trustees or terms/);
  rmSync(steps.out, { recursive: true });
  await quorate(...cluster);
  await expectRefusal(joining, /has joined charter 0x\w+ already/);
});

test("whatever meets pre-charter data says so, and names the command", async () => {
  const says = /pre-charter release.*`quorate migrate`/;
  const same = await world.prepared("same-name");
  await quorate(...same.cluster(), "--etcd", world.etcdUrl);
  expect(readJsonFile(join(same.out, "submitter", "submitter.json")).postgres.schema).toBe(
    "charter_old",
  );
  const { url } = world.servers.postgres;
  for (const words of [
    ["cluster", "init", same.out],
    ["cluster", "init", world.path("cluster")],
    ["backup", "verify", world.path("backup")],
    ["restore", "--from", world.path("backup"), "--postgres", url],
    ["doctor", "--config", world.nodeFile(ONE)],
    ["doctor", "--config", world.submitterFile],
    ["trustee", "list", "--config", world.nodeFile(ONE)],
  ])
    await expectRefusal(words, says);
  await expect(migrate({ url, schema: "quorate_old", logger: SILENT })).rejects.toThrow(says);
  cpSync(world.path("cluster"), world.path("dev", "run-1"), { recursive: true });
  const stopped = { version: 1, phase: "stopped", components: [], summary: null };
  const supervisor = { pid: 0, startedAt: "0" };
  writeFileSync(world.path("dev", "state.json"), JSON.stringify({ ...stopped, supervisor }));
  await expect(findResumable(world.path("dev"))).rejects.toThrow(says);
  const set = [`journalFile=${world.path("cluster", ONE, "votes.journal")}`];
  const settings = loadSettings({
    schema: nodeSchema,
    file: join(same.out, ONE, "node.json"),
    env: {},
    set,
  });
  await expect(prepareKeptFiles(unwrap(settings), SILENT)).rejects.toThrow(says);
});

test("after all of this the source is as it was", async () => {
  expect(await source()).toEqual(sourceBefore);
});
