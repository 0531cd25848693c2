import { hash } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import {
  envelopeSigningBytes,
  peerIdBytesOf,
  RULES_VERSION,
  readCharter,
  recordKeyOf,
  unwrap,
} from "@quorate/core";
import { SILENT } from "@quorate/core/ports";
import { readEtcdPrefix } from "@quorate/dev/cluster";
import { startAnvil } from "@quorate/dev/servers";
import { withEtcdSnapshot } from "@quorate/etcd-mode/etcd-store";
import { migrate } from "@quorate/etcd-mode/postgres-store";
import { toolDependencies } from "@quorate/founding";
import { createVoteSigner } from "@quorate/platform/crypto";
import { loadSettings, nodeSchema, readSeed } from "@quorate/platform/settings";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { findResumable } from "../../packages/cli/src/local/dev/last-run.ts";
import { writesInSnapshot } from "../../packages/legacy/src/source/etcd-snapshot.ts";
import { prepareKeptFiles } from "../../packages/node/src/kept-files.ts";
import {
  attempt,
  editJson,
  HONEST,
  NO_SUBMITTER,
  type PrecharterWorld,
  quorate,
  readJsonFile,
  startPrecharterWorld,
} from "./lib/precharter-world.ts";

const NAME = ["--name", "new"];
const ONE = "trustee-1";
const elsewhere = () => ["--out", world.path("elsewhere")];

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

/** Changes keys of the old etcd until the test ends. Null deletes one. */
async function changeEtcd(changes: Record<string, string | null>): Promise<void> {
  for (const [name, value] of Object.entries(changes)) {
    const key = `/quorate/old/${name}`;
    const before = sourceBefore.etcd.find((one) => one.key === key);
    onTestFinished(() => (before ? world.etcd("put", before) : world.etcd("deleterange", { key })));
    await (value === null ? world.etcd("deleterange", { key }) : world.etcd("put", { key, value }));
  }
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

  test("an id that was sent, or that the contract lacks, is not called open", async () => {
    await changeEtcd({ "decisions/reached": "SUBMIT:6", "transaction_status/open": "CONFIRMED" });
    const second = await quorate(...main.cluster(), ...NAME, ...elsewhere(), "--dry-run");
    expect(second.ids).toMatchObject({ RECORDED: 3, DISPUTED: 1, DECIDED: 1 });
    expect(second.warnings).toContainEqual(expect.stringContaining("lacks 1 confirmed results"));
    await expectRefusal([...main.join(ONE), "--accept-changes"], /marks decided ids as open/);
  });

  test("logs that lack a record of the contract make no list, and blame no list", async () => {
    const config = world.path("late-logs", "submitter.json");
    cpSync(world.path("cluster", "submitter"), world.path("late-logs"), { recursive: true });
    editJson(config, ({ chain }) => (chain.deployedAtBlock = 1_000_000));
    const says = /contract holds \S+ since block \d+, but the logs .* lack it/;
    await expectRefusal([...main.cluster(), ...NAME, ...elsewhere(), "--config", config], says);
    await expectRefusal([...main.join(ONE), "--from-block", "1000000"], says);
  });

  test("a record must be final, and one against the trustees' decision is reported", async () => {
    const snapshot = await world.rpc("evm_snapshot");
    await world.rpc("evm_setIntervalMining", 0);
    onTestFinished(async () => {
      await world.rpc("evm_revert", snapshot);
      await world.rpc("evm_setIntervalMining", 1);
    });
    await changeEtcd({ "decisions/open": "SUBMIT:5", "decisions/reached": "SUBMIT:6" });
    for (const [txId, value] of Object.entries({ open: 9n, double: 9n, reached: 6n }))
      await world.callOldContract("submitter", "record", [recordKeyOf("old", txId), value]);
    const words = [...main.cluster(), ...NAME, ...elsewhere(), "--dry-run"];
    await expectRefusal(words, /is not final/);
    await expectRefusal(main.join(ONE), /is not final/);
    await world.rpc("anvil_mine", 2);
    expect((await quorate(...words)).warnings).toEqual([
      expect.stringContaining("the old contract is not closed"),
      expect.stringMatching(/contradict the trustees' decisions.*: (open, double|double, open)$/),
    ]);
    await world.callOldContract("owner", "setSubmitter", [NO_SUBMITTER]);
    expect((await quorate(...words)).warnings).toHaveLength(1);
  });

  test("a double vote bans even if the trustee set of its epoch was deleted", async () => {
    await changeEtcd({ "config/epoch": "2", "config/epochs/1": null });
    const second = await quorate(...main.cluster(), ...NAME, ...elsewhere(), "--dry-run");
    expect(second.bans).toEqual(report.bans);
  });

  test("a forged signature bans its publisher, and a false earlier set makes no forgery", async () => {
    const stored = (name: string) =>
      JSON.parse(sourceBefore.etcd.find(({ key }) => key === `/quorate/old/${name}`).value);
    const vote = stored(`votes/open/${ONE}`);
    const leaf = Buffer.from(vote.leaf, "base64");
    const signer = createVoteSigner(readSeed(world.path("cluster", ONE, "node.key")));
    /** The migration's report, if a violation quotes this vote as its trustee published it. */
    const accusedWith = async (signature: Buffer) => {
      const data = Buffer.concat([Buffer.of(1), signature, Buffer.of(0, 1, 0, leaf.length), leaf]);
      const from = peerIdBytesOf(signer.publicKey);
      const [seqno, topic] = [Buffer.alloc(8), "quorate/old/votes/1"];
      const signed = signer.sign(
        envelopeSigningBytes({ from, data, sequenceNumber: seqno, topic }),
      );
      const parts = Object.entries({ from, data, seqno, signature: signed });
      const texts = parts.map(([name, bytes]) => [name, Buffer.from(bytes).toString("base64")]);
      const evidence = {
        type: "INVALID_SIGNATURE",
        envelope: { ...Object.fromEntries(texts), topic },
      };
      await changeEtcd({ "violations/open/accusation": JSON.stringify({ evidence }) });
      // The ban leaves three trustees, all of whom the old threshold needs.
      const flags = ["--dry-run", "--unsafe-threshold"];
      return await quorate(...main.cluster(), ...NAME, ...elsewhere(), ...flags);
    };
    const { bans } = await accusedWith(Buffer.alloc(64));
    expect(bans).toContainEqual(
      expect.objectContaining({ nodeId: ONE, reason: "INVALID_SIGNATURE" }),
    );

    const set = stored("config/epochs/1");
    [set.trustees[0].node_id, set.trustees[1].node_id] = ["trustee-2", ONE];
    await changeEtcd({ "config/epoch": "2", "config/epochs/1": JSON.stringify(set) });
    const framed = await accusedWith(Buffer.from(vote.signature, "base64"));
    expect(framed.bans).toEqual(report.bans);
    expect(framed.changes).toContainEqual(
      expect.stringContaining("valid under a key that its voter had"),
    );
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
      const { changes } = await quorate(...main.join(ONE), "--dry-run", "--accept-changes");
      return !changes.includes("trustee-5 is left out");
    };
    expect(await isProven({ kind: "conflict", first, second })).toBe(true);
    expect(await isProven({ kind: "violation", entry: { violation: { evidence } } })).toBe(true);
    const forged = { ...second, signature: first.signature };
    expect(await isProven({ kind: "conflict", first, second: forged })).toBe(false);
  });

  test("a signer and a fee cap come along, also from variables", async () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const other = await world.prepared("variables");
    const config = world.path("variables", "submitter.json");
    cpSync(world.submitterFile, config);
    editJson(config, (settings) => delete settings.keyFile);
    const signer = { kind: "remote", url: "http://127.0.0.1:9", address: `0x${"1".repeat(40)}` };
    for (const [name, value] of Object.entries(signer))
      vi.stubEnv(`QUORATE_SIGNER_${name.toUpperCase()}`, value);
    vi.stubEnv("QUORATE_SENDER_FEE_CAP_GWEI", "20");
    vi.stubEnv("QUORATE_CHAIN_RPC_URLS", `${world.rpcUrl},`);
    const sender = { feeCapGwei: 20 };
    await quorate(...other.cluster(), ...NAME, "--config", config);
    const written = readJsonFile(join(other.out, "submitter", "submitter.json"));
    expect(written).toMatchObject({ signer, sender });

    // In this order the trustees pay.
    rmSync(other.out, { recursive: true });
    await quorate(...other.cluster(), "--order", "trustees", "--config", config);
    const { output } = await attempt(...other.join(ONE), "--accept-changes");
    expect(output).toMatch(/^sender.feeCapGwei +20$/m);
    expect(readJsonFile(join(other.home(ONE), "node.json"))).toMatchObject({ sender });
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
    await expectRefusal(beside(empty.rpcUrl), /reports different records/);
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
    await expectRefusal(
      [...words, "--out", world.path("cluster")],
      /exists: --out must name a new/,
    );
    await expectRefusal(
      [...other.prepare(ONE), "--out", world.path("cluster", ONE)],
      /exists: --out must name a new/,
    );
    // It could be a mount point.
    mkdirSync(world.path("empty"));
    await expectRefusal(
      [...other.prepare(ONE), "--out", world.path("empty")],
      /such as .*empty\/new/,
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
    await expectRefusal([...copy.join(ONE), "--dry-run"], /--accept-changes/);
    expect(existsSync(join(copy.home(ONE), "node.json"))).toBe(false);
    const joined = await quorate(...copy.join(ONE), "--accept-changes");
    expect(joined.changes).toEqual([
      "the ban of trustee-3 has no proof, and is lifted",
      "clusterId changes from old to new",
      "the operator treats a block as final after 2 confirmations",
      expect.stringContaining("the old contract is not closed"),
      "the list blocks ids that your sources do not know: only-in-journal",
    ]);
    expect(joined.unknownIds).toEqual(["only-in-journal"]);
    expect(joined.charter.rules).toMatchObject({ version: RULES_VERSION, deadlineMs: 180_000 });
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

  test("trustees and threshold are not taken from etcd's word", async () => {
    const joining = main.join(ONE);
    const unanchored = joining.slice(0, joining.indexOf("--cluster"));
    await expectRefusal(unanchored, /only etcd or its backup says that the threshold was 3.*12D3/);
    const key = "/quorate/old/config/trustees/trustee-4";
    const { value } = sourceBefore.etcd.find((one) => one.key === key);
    await changeEtcd({
      "config/threshold": "1",
      "config/trustees/trustee-4": null,
      "config/trustees/trustee-6": value,
    });
    await expectRefusal(
      joining,
      /trustee-6 \S+ is not in your.*trustee-4 \S+ is only in your.*is 1 in etcd, and 3 in your/s,
    );
  });

  test("a lost list is restored by a repetition, and goes to a newcomer", async () => {
    const copy = copyOfMain();
    await quorate(...copy.join(ONE), "--accept-changes");
    const listOf = (name: string) => readFileSync(join(copy.home(name), "old-ids.txt"), "utf8");
    const list = listOf(ONE);
    rmSync(join(copy.home(ONE), "old-ids.txt"));
    expect(await quorate(...copy.join(ONE))).toMatchObject({ outcome: "restored" });
    const like = ["--like", join(copy.home(ONE), "node.json"), "--address", "/dns4/frida/tcp/1"];
    await quorate(
      "trustee",
      "create",
      "frida",
      ...like,
      "--rpc",
      "http://127.0.0.1:8545",
      "--out",
      copy.home("frida"),
    );
    expect([listOf(ONE), listOf("frida")]).toEqual([list, list]);
  });

  test("a node announces the address of its card", async () => {
    const steps = world.migration("address");
    const address = "/dns4/one.example/tcp/1";
    await quorate(...steps.prepare(ONE), "--address", address);
    for (const name of HONEST.slice(1)) await quorate(...steps.prepare(name));
    const { droppedSettings } = await quorate(...steps.cluster(), "--order", "trustees");
    expect(droppedSettings).toEqual(expect.arrayContaining(["keyFile", "postgres.url"]));
    const { changes } = await quorate(...steps.join(ONE), "--accept-changes");
    expect(changes).toContainEqual(expect.stringContaining("listens on another port"));
    expect(readJsonFile(join(steps.home(ONE), "node.json")).network.announce).toEqual([address]);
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
      /show no record in 0x.*votes.journal is missing or empty/s,
    );
  });

  test("a wrong setting in the operator's folder is not blamed on the old file", async () => {
    const copy = copyOfMain();
    editJson(join(copy.out, ONE, "node.json"), ({ chain }) => delete chain.contractAddress);
    await expectRefusal(copy.join(ONE), /Ask the operator.*chain.contractAddress: is missing/s);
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
  await expectRefusal([...cluster, "--threshold", "4"], /different trustees or terms/);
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
  const set = [
    `journalFile=${world.path("cluster", ONE, "votes.journal")}`,
    `chain.rpcUrls=${world.servers.anvil.rpcUrl}`,
  ];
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
