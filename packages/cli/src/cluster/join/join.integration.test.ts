import { execFileSync, spawn, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import * as fs from "node:fs";
import { fileURLToPath } from "node:url";
import { REMEDIES } from "@quorate/api";
import { makeCard, parseNodeId, peerIdOf, unwrap } from "@quorate/core";
import { SILENT, STALE_JOURNAL_ADVICE } from "@quorate/core/ports";
import { freePort, startAnvil, stopAll } from "@quorate/dev/servers";
import { createCertificateSigner } from "@quorate/evm";
import { composeNode } from "@quorate/node";
import { createVoteSigner } from "@quorate/platform/crypto";
import { clusterFingerprint, loadClusterFile } from "@quorate/platform/files/cluster-file";
import { createStaleMark } from "@quorate/platform/journals";
import { systemClock } from "@quorate/platform/telemetry";
import { loadSettings, nodeSchema, readSeed } from "@quorate/platform/settings";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  done,
  failure,
  quorate,
  quorateProgram,
  readJson,
  useScratch,
} from "../../testing/fixtures.ts";
import { startSigner } from "../../testing/web3signer.ts";
import { publishClusterFile } from "./publish.ts";

// A cluster in BFT mode. admit.integration.test.ts has etcd mode.

const FOUNDERS = ["anna", "ben", "cleo", "dora"] as const;
const at = useScratch();
let rpcUrl = "";
let fingerprint = "";

async function create(name: string, directory = name, ...more: readonly string[]): Promise<void> {
  const address = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  await done("trustee", "create", name, "--out", at(directory), "--address", address, ...more);
}

async function found(directory: string, ...more: readonly string[]): Promise<string> {
  const cards = FOUNDERS.map((name) => at(name, "card.json"));
  const flags = ["-t", "3", "--order", "trustees", "--rpc", `${rpcUrl}/?key=operators-key`];
  await done("cluster", "create", ...cards, ...flags, ...more, "--out", at(directory));
  return (await publishClusterFile(at(directory))).fingerprint;
}

/** Later flags override these defaults. */
async function join(directory: string, file = "ours/cluster.json", ...more: readonly string[]) {
  const flags = ["--fingerprint", fingerprint, "--rpc", rpcUrl, "--api-port", `${apiPort}`];
  return await quorate("trustee", "join", at(file), "--dir", at(directory), ...flags, ...more);
}
const apiPort = await freePort();

/** Admits a new trustee with the operator's directory. */
async function admitted(name: string, ...more: readonly string[]): Promise<void> {
  await create(name, name, ...more);
  const said = await done("cluster", "admit", at("ours"), at(name, "card.json"), "--json");
  fingerprint = JSON.parse(said).fingerprint;
}

function contentOf(directory: string): Record<string, string> {
  const names = fs.readdirSync(at(directory), { recursive: true, encoding: "utf8" });
  const files = names.filter((name) => fs.statSync(at(directory, name)).isFile());
  return Object.fromEntries(
    files.map((name) => [name, hash("sha256", fs.readFileSync(at(directory, name)))]),
  );
}

async function expectRefusal(directory: string, cause: string, ...more: readonly string[]) {
  const before = contentOf(directory);
  expect(await join(directory, ...more)).toEqual(failure(1, cause));
  expect(contentOf(directory)).toEqual(before);
}

const copy = (from: string, to: string, flags = "-a") =>
  execFileSync("cp", [flags, at(from), at(to)]);

async function startAndStop(directory: string): Promise<void> {
  const file = at(directory, "node.json");
  const env = { QUORATE_LOG_LEVEL: "error" };
  const node = composeNode(unwrap(loadSettings({ schema: nodeSchema, file, env })), "test", "");
  await node.start().finally(() => node.stop());
}

type Change = (json: ReturnType<typeof readJson>) => void;

/** Saves a changed file. @returns its name, and the flag with its own fingerprint */
function changed(change: Change): readonly string[] {
  const json = readJson(at("ours/cluster.json"));
  change(json);
  fs.writeFileSync(at("changed.json"), JSON.stringify(json));
  const read = loadClusterFile(at("changed.json"));
  return ["changed.json", "--fingerprint", read.ok ? clusterFingerprint(read.value) : fingerprint];
}

beforeAll(async () => {
  const anvil = await startAnvil({ logFile: at("anvil.log") });
  rpcUrl = anvil.rpcUrl.replace(/\/$/, "");
  fs.writeFileSync(at("funded.key"), anvil.accounts[0]?.privateKey ?? "", { mode: 0o600 });
  for (const name of FOUNDERS) await create(name);
  await found("ours");
  await done("cluster", "deploy-contract", at("ours"), "--pay-with", at("funded.key"));
  fingerprint = (await publishClusterFile(at("ours"))).fingerprint;
  return () => stopAll();
});

describe("join writes nothing, and names the cause", () => {
  it("for a file with another fingerprint, whose own it does not show", async () => {
    const [file = "", , own = ""] = changed((json) => (json.members[1].address = "/dns4/x/tcp/1"));
    await expectRefusal("anna", "has another fingerprint", file);
    expect((await join("anna", file)).stderr).not.toContain(own);
    const { charter } = readJson(at("ours/anna/node.json"));
    await expectRefusal("anna", "that of the first charter", file, "--fingerprint", charter);
  });

  it.each<[string, Change]>([
    ["does not list this trustee's node key", (json) => json.members.shift()],
    ["but its charter calls it anna", (json) => (json.members[0].nodeId = "eve")],
    ["format version 3, and this release", (json) => (json.format = "quorate-cluster/3")],
    ["but has quorate-card/1", (json) => (json.format = "quorate-card/1")],
    ["issuedAt is not a time", (json) => (json.issuedAt = "2027-02-30")],
    ['unknown key "rpcUrls"', (json) => (json.chain.rpcUrls = [])],
    ["but the contract of its charter is", (json) => (json.charter.threshold = 4)],
    ["but the file lists", (json) => (json.members[0].evmAddress = json.members[1].evmAddress)],
  ])("for a file that makes it say: %s", (cause, change) =>
    expectRefusal("anna", cause, ...changed(change)),
  );

  it("for a sole provider on another machine", async () => {
    const before = contentOf("anna");
    const rpc = ["--rpc", "https://one.example/a,https://one.example/b"];
    expect(await join("anna", "ours/cluster.json", ...rpc)).toEqual(failure(2, "--own-endpoint"));
    expect(contentOf("anna")).toEqual(before);
  });

  it("for a founder of a cluster with an unsafe threshold", async () => {
    const flag = ["--fingerprint", await found("weak", "-t", "2", "--unsafe-threshold")];
    await done("cluster", "deploy-contract", at("weak"), "--pay-with", at("funded.key"));
    const before = contentOf("anna");
    expect(await join("anna", "weak/cluster.json", ...flag)).toEqual(failure(2, "no majority"));
    expect(contentOf("anna")).toEqual(before);
  });

  it("for another chain, a missing contract and silent endpoints", async () => {
    const other = await startAnvil({ chainId: 1_337, logFile: at("other.log") });
    const withRpc = (urls: string) => ["ours/cluster.json", "--rpc", urls];
    await expectRefusal("anna", "is on chain 1337", ...withRpc(`${rpcUrl},${other.rpcUrl}`));
    await other.stop();
    await expectRefusal("anna", "no endpoint answers", ...withRpc(other.rpcUrl));
    const flag = ["--fingerprint", await found("undeployed")];
    await expectRefusal("anna", "has no contract at", "undeployed/cluster.json", ...flag);
  });
});

it("a founder joins with its own endpoints, and a repeat keeps its settings", async () => {
  expect(fs.readFileSync(at("ours/cluster.json"), "utf8")).not.toMatch(/operators-key|http/);
  const first = await join("anna");
  expect(first.code, first.stdout + first.stderr).toBe(0);
  expect(first.stdout).toMatch(/^membership +ok/m);
  expect(first.stdout).toMatch(
    /You accept these rules:[^]*256 bits[^]*strict-abort[^]*deadline +30s/,
  );
  expect(first.stderr).toContain(` node --config ${at("anna/node.json")}`);
  const env = { QUORATE_CHAIN_RPC_URLS: rpcUrl };
  const load = (file: string) => unwrap(loadSettings({ schema: nodeSchema, file, env }));
  const [own, planned] = [load(at("anna/node.json")), load(at("ours/anna/node.json"))];
  expect(own.chain).toEqual(planned.chain);
  expect(readJson(at("anna/node.json")).chain.rpcUrls).toEqual([expect.stringContaining(rpcUrl)]);
  expect([own.consensus.peers, own.sender]).toEqual([planned.consensus.peers, planned.sender]);

  expect((await join("anna")).stdout).toContain("no file has changed");
  const edited = { ...readJson(at("anna/node.json")), log: { level: "debug" } };
  fs.writeFileSync(at("anna/node.json"), `${JSON.stringify(edited, null, 2)}\n`);
  expect((await join("anna")).code).toBe(0);
  expect(readJson(at("anna/node.json"))).toEqual(edited);
  const flag = ["--fingerprint", (await publishClusterFile(at("undeployed"))).fingerprint];
  await expectRefusal("anna", "its own keys and directory", "undeployed/cluster.json", ...flag);
});

it("a file that Windows or a mail program has saved again keeps its fingerprint", () => {
  const text = fs.readFileSync(at("ours/cluster.json"), "utf8");
  const reversed = (_key: string, value: unknown) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).reverse()) : value;
  const saved = [
    Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
    text.replaceAll("  ", "\u00a0 ").replaceAll("/", "\\/"),
    JSON.stringify(JSON.parse(text), reversed).replace(/[0-9a-f]{40,}/g, (x) => x.toUpperCase()),
  ];
  for (const content of saved) {
    fs.writeFileSync(at("saved.json"), content);
    expect(clusterFingerprint(unwrap(loadClusterFile(at("saved.json"))))).toBe(fingerprint);
  }
});

it("a card that a mail program has indented is admitted as the original", async () => {
  await admitted("mailed");
  const text = fs.readFileSync(at("mailed/card.json"), "utf8");
  expect(text).toContain("\n  ");
  fs.writeFileSync(at("mailed.json"), text.replaceAll("\n  ", "\r\n\u00a0 "));
  expect(await done("cluster", "admit", at("ours"), at("mailed.json"))).toContain(fingerprint);
});

it("a run that ends at any step is completed by the next one", async () => {
  await admitted("halted");
  // A folder in the place of a file ends the run at that write.
  const writes = ["charter.json.new", "blocks/new.new", "journals.unused", "outcomes.journal.new"];
  for (const name of [...writes, "node.json.new", "cluster.json.new"]) {
    fs.mkdirSync(at("halted", name), { recursive: true });
    expect(await join("halted"), name).toEqual(failure(1, "EISDIR"));
    fs.rmdirSync(at("halted", name));
  }
  expect((await join("halted")).code).toBe(0);
  expect(Object.keys(contentOf("halted"))).toContain("blocks/new");
  expect(Object.keys(contentOf("halted"))).not.toContain("keys.unused");
});

describe("keys that have run", () => {
  beforeAll(async () => {
    copy("ben", "before-join");
    copy("ben", "linked", "-al");
    await join("ben");
    copy("ben", "before-start");
    copy("ben", "linked-before-start", "-al");
    await startAndStop("ben");
    copy("ben", "after-start");
  });

  it("get no journals in a copy from before join", async () => {
    await expectRefusal("before-join", "may have signed in another copy");
    await expectRefusal("linked", "create new keys");
  });

  it.each(["before-start", "linked-before-start"])(
    "neither join nor start in the copy %s",
    async (name) => {
      await expectRefusal(name, "was copied before the node's first start");
      await expect(startAndStop(name)).rejects.toThrow("was copied before");
    },
  );

  it("get no advice to remove a marker that shows a start", async () => {
    expect((await join("before-start")).stderr).toContain("and then remove");
    const { stderr } = await join("linked-before-start");
    expect(stderr).toContain("a node has started in another copy");
    expect(stderr).not.toContain("remove");
  });

  it("do not start from a backup of keys and configuration", async () => {
    fs.mkdirSync(at("configuration"));
    const names = fs.readdirSync(at("ben")).filter((name) => /\.(key|json)$/.test(name));
    for (const name of names.filter((one) => one !== "charters.json"))
      copy(`ben/${name}`, "configuration");
    await expectRefusal("configuration", "create new keys");
    const cause = "has the cluster.json of `trustee join`";
    await expect(startAndStop("configuration")).rejects.toThrow(cause);
    const doctor = await quorate("doctor", "--config", at("configuration/node.json"));
    expect(doctor.stdout).toContain(cause);
    await expect(startAndStop("configuration")).rejects.toThrow(cause);
  });

  it("get no journals in a new directory, even with --moved", async () => {
    await create("ben", "restored");
    for (const name of ["node.key", "evm.key", "card.json"]) copy(`ben/${name}`, "restored");
    await expectRefusal("restored", "create new keys", "ours/cluster.json", "--moved");
    fs.rmSync(at("restored/keys.unused"));
    await expectRefusal("restored", "create new keys", "ours/cluster.json", "--moved");
  });

  it("keep their journals, and a restored marker replaces no lost one", async () => {
    const restoreMarker = () => copy("before-join/keys.unused", "after-start");
    const before = contentOf("after-start");
    restoreMarker();
    const again = await join("after-start", "ours/cluster.json", "--moved");
    expect(again.stderr).toContain("its journals were kept");
    expect(contentOf("after-start")).toMatchObject(before);

    restoreMarker();
    fs.rmSync(at("after-start/blocks"), { recursive: true });
    await join("after-start", "ours/cluster.json", "--moved");
    expect(fs.existsSync(at("after-start/blocks/new"))).toBe(false);
    restoreMarker();
    fs.rmSync(at("after-start/outcomes.journal"));
    await expectRefusal("after-start", "has run before", "ours/cluster.json", "--moved");
  });

  it("do not move to Kubernetes from such a copy", async () => {
    await admitted("waiting");
    await join("waiting");
    const script = fileURLToPath(new URL("../../../../../deploy/helm/move-in.sh", import.meta.url));
    // The script's first call of kubectl shows that it has accepted the directory.
    fs.mkdirSync(at("bin"));
    fs.writeFileSync(at("bin/kubectl"), "#!/bin/sh\nexit 1\n", { mode: 0o755 });
    const env = { PATH: `${at("bin")}:${process.env["PATH"]}` };
    const moveIn = (name: string) =>
      spawnSync(script, [at(name), "ben"], { env, encoding: "utf8" });
    for (const name of ["before-start", "linked-before-start"])
      expect(moveIn(name).stderr).toContain("was copied before the node's first start");
    expect(moveIn("waiting").stderr).toContain("does not wait for its state");
    // A marker that was restored onto its old inode is younger than it says.
    const marker = at("waiting/journals.unused");
    fs.writeFileSync(marker, fs.readFileSync(marker, "utf8").replace(/:\d+/, ":1000000000"));
    expect(moveIn("waiting").stderr).toContain("was copied before the node's first start");
  });

  it("lose their marker also at a first start without join", async () => {
    fs.cpSync(at("ours/cleo"), at("cleo"), { recursive: true });
    const config = readJson(at("cleo/node.json"));
    const chain = { ...config.chain, rpcUrls: [rpcUrl] };
    fs.writeFileSync(at("cleo/node.json"), JSON.stringify({ ...config, chain, api: { port: 0 } }));
    await startAndStop("cleo");
    expect(fs.existsSync(at("cleo/keys.unused"))).toBe(false);
  });
});

it("unused keys join on another machine with --moved", async () => {
  copy("dora", "server");
  fs.rmSync(at("dora/keys.unused"));
  const { code, stderr } = await join("server", "ours/cluster.json", "--moved");
  expect(code).toBe(0);
  expect(stderr).toContain("delete keys.unused in the directory that this one was copied from");
  await expectRefusal("dora", "create new keys");
});

it("any member admits a later trustee, whose remote signer needs only its URL", async () => {
  const { url, address, flags, state } = await startSigner(31_337);
  state.authorization = "Bearer token";
  fs.writeFileSync(at("token"), state.authorization, { mode: 0o600 });
  await create("frida", "frida", ...flags, "--signer-authorization", at("token"));
  const admit = async () =>
    JSON.parse(await done("cluster", "admit", at("anna"), at("frida/card.json"), "--json"));
  const made = await admit();
  expect(await admit()).toEqual({ ...made, isChanged: false });
  const file = ["anna/cluster.json", "--fingerprint", made.fingerprint];
  await expectRefusal("frida", "give its URL with --signer", ...file);
  const joined = await join("frida", ...file, "--signer", url);
  expect(joined.stdout).toMatch(new RegExp(`^EVM signer +ok +signs for ${address}`, "m"));
  const { members } = unwrap(loadClusterFile(at("anna/cluster.json")));
  expect(readJson(at("frida/node.json")).consensus.peers).toEqual(
    members.map((member) => `${member.address}/p2p/${peerIdOf(member.publicKey)}`),
  );
  expect(members.map(({ nodeId }) => nodeId)).toEqual([...FOUNDERS, "frida"]);
  expect((await join("frida", ...file)).code).toBe(0);
});

it("the node stops when `quorate node` is killed, and until then no second one starts", async () => {
  await admitted("killed");
  await join("killed");
  const [program = "", ...args] = quorateProgram();
  const argv = ["node", "--config", at("killed/node.json")];
  const parent = spawn(program, [...args, ...argv], { stdio: "pipe", detached: true });
  let log = "";
  let isOver = false;
  for (const stream of [parent.stdout, parent.stderr]) stream.on("data", (text) => (log += text));
  // The child has the same pipes, so they close only when it has ended too.
  parent.on("close", () => (isOver = true));
  onTestFinished(() => void (isOver || process.kill(-Number(parent.pid), "SIGKILL")));
  await expect.poll(() => log, { timeout: 90_000 }).toContain("node started");

  const config = { ...readJson(at("killed/node.json")), api: { port: 0 } };
  fs.writeFileSync(at("killed/node.json"), JSON.stringify(config));
  await expect(startAndStop("killed")).rejects.toThrow("is locked");
  parent.kill("SIGKILL");
  await expect.poll(() => isOver, { timeout: 60_000 }).toBe(true);
  expect(log).toContain("stopping");
});

it("a copy that a second process has refused does not start, and its log and doctor agree", async () => {
  await admitted("twin");
  await join("twin");
  await startAndStop("twin");
  const mark = createStaleMark(at("twin/outcomes.journal"), {
    clock: systemClock(),
    logger: SILENT,
  });
  mark.set("a missing vote");
  await startAndStop("twin");
  mark.setRefused("another process runs with this key");
  await expect(startAndStop("twin")).rejects.toThrow(REMEDIES.JournalStale);
  const { stdout } = await quorate("doctor", "-c", at("twin/node.json"), "--json");
  expect(stdout).toContain("outcomes.journal.refused exists");
  expect(stdout).toContain(STALE_JOURNAL_ADVICE);
  expect(stdout).not.toContain("then start it");
  fs.rmSync(at("twin/outcomes.journal.refused"));
  await startAndStop("twin");
});

it("a new node key does not make a founder's EVM key look unused", async () => {
  await admitted("successor");
  copy("ben/evm.key", "successor");
  const file = changed(({ members }) => {
    const successor = members.find(({ nodeId }: { nodeId: string }) => nodeId === "successor");
    successor.evmAddress = members[1].evmAddress;
  });
  await expectRefusal("successor", "may have signed for ben", ...file);
});

it("a later trustee's account in a remote signer is not admitted with a new node key", async () => {
  const { flags } = await startSigner(31_337);
  await create("gus", "gus", ...flags);
  await create("gus", "gus-again", ...flags);
  for (const directory of ["ours", "ben"]) {
    await done("cluster", "admit", at(directory), at("gus/card.json"));
    const before = contentOf(directory);
    const again = await quorate("cluster", "admit", at(directory), at("gus-again/card.json"));
    expect(again).toEqual(failure(1, "may have signed for gus"));
    expect(contentOf(directory)).toEqual(before);
  }
});

describe("an older file never undoes a newer one", () => {
  /** Saves the operator's present file. @returns its name, and the flag with its fingerprint */
  function saved(name: string, change: Change = () => {}): readonly string[] {
    const [file = "", ...flag] = changed(change);
    fs.renameSync(at(file), at(name));
    return [name, ...flag];
  }
  const undated: Change = (json) => {
    json.format = "quorate-cluster/1";
    delete json.issuedAt;
    for (const member of json.members) delete member.asOf;
  };

  it("also if it was saved over the directory's own copy, and the refusal's advice works", async () => {
    await admitted("hans");
    const older = saved("older.json");
    await admitted("ida");
    expect((await join("hans")).code).toBe(0);
    await expectRefusal("hans", "older than the one that you have joined with", ...older);
    copy("older.json", "hans/cluster.json");
    await expectRefusal("hans", `joined.json and --fingerprint ${fingerprint}`, ...older);
    expect((await join("hans", "hans/joined.json")).code).toBe(0);
    fs.writeFileSync(at("hans/joined.json"), "{");
    await expectRefusal("hans", "not known whether your file is older", ...older);
  });

  it("nor one that a member has written", async () => {
    expect((await join("ida")).code).toBe(0);
    await create("jan");
    await done("cluster", "admit", at("ida"), at("jan/card.json"));
    await expectRefusal("ida", "would undo its changes");
  });

  it("a file of version 1 joins, and only a dated file replaces it", async () => {
    await admitted("kim");
    const first = saved("first.json", undated);
    expect((await join("kim", ...first)).code).toBe(0);
    // Release 0.6.0 kept no joined.json.
    fs.rmSync(at("kim/joined.json"));
    await admitted("lea");
    await expectRefusal("kim", "neither has a date", ...saved("second.json", undated));
    expect((await join("kim", ...first)).code).toBe(0);
    expect((await join("kim")).code).toBe(0);
    await expectRefusal("kim", "no date, against", ...first);
  });

  it("a new file is the newest after the loss of the last, and after a clock that ran ahead", async () => {
    const dateOfOurs = (): number => Date.parse(readJson(at("ours/cluster.json")).issuedAt);
    const before = dateOfOurs();
    fs.rmSync(at("ours/cluster.json"));
    await publishClusterFile(at("ours"));
    expect(dateOfOurs()).toBeGreaterThan(before);
    const ahead = "2999-01-01T00:00:00.000Z";
    saved("ours/cluster.json", (json) => (json.issuedAt = ahead));
    await admitted("max");
    expect(dateOfOurs()).toBeGreaterThan(Date.parse(ahead));
  });
});

describe("a trustee's new address", () => {
  const ADDRESS = "/dns4/moved.example/tcp/4009";
  const setAddress = (directory: string, ...more: readonly string[]) =>
    quorate("trustee", "set-address", ...more, "-c", at(directory, "node.json"));
  const listedIn = (directory: string, name: string) =>
    unwrap(loadClusterFile(at(directory, "cluster.json"))).members.find((m) => m.nodeId === name);

  it("reaches node.json and the card, and stays in the files of the operator and of a member", async () => {
    await admitted("nora");
    await admitted("olaf");
    for (const name of ["nora", "olaf"]) await join(name);
    const before = contentOf("nora");
    expect(await setAddress("nora", "/ip4/0.0.0.0/tcp/1")).toEqual(failure(2, "the others dial"));
    expect(contentOf("nora")).toEqual(before);

    expect((await setAddress("nora", ADDRESS)).code).toBe(0);
    const { network, consensus } = readJson(at("nora/node.json"));
    expect(network).toEqual({ listen: ["/ip4/0.0.0.0/tcp/4009"], announce: [ADDRESS] });
    expect(consensus.peers.join()).toContain(ADDRESS);
    await create("pia");
    for (const directory of ["ours", "olaf"]) {
      const said = await done("cluster", "admit", at(directory), at("nora/card.json"));
      expect(said).toContain(`now lists nora at ${ADDRESS}`);
      await done("cluster", "admit", at(directory), at("pia/card.json"));
      expect(listedIn(directory, "nora")?.address).toBe(ADDRESS);
    }
  });

  const admit = (directory: string, card: string, ...more: readonly string[]) =>
    quorate("cluster", "admit", at(directory), at(card), ...more);
  const fileOf = (directory: string): readonly string[] => [
    `${directory}/cluster.json`,
    "--fingerprint",
    clusterFingerprint(unwrap(loadClusterFile(at(directory, "cluster.json")))),
  ];

  it("is not undone by a later file of a member that has not heard of it, and the advice works", async () => {
    // An earlier test has dated the operator's file far ahead.
    fs.rmSync(at("ours/cluster.json"));
    for (const name of ["sara", "tom", "uwe"]) await admitted(name);
    for (const name of ["sara", "tom", "uwe"]) await join(name);
    await setAddress("sara", ADDRESS);
    await admit("ours", "sara/card.json");
    await admitted("vera");
    expect((await join("uwe")).code).toBe(0);
    await create("wim");
    await admit("tom", "wim/card.json");
    const losses = "would bring back the former address of sara, and drop vera";
    await expectRefusal("uwe", losses, ...fileOf("tom"));

    copy("uwe/joined.json", "tom/cluster.json");
    await admit("tom", "wim/card.json");
    expect((await join("uwe", ...fileOf("tom"))).code).toBe(0);
    expect(readJson(at("uwe/node.json")).consensus.peers).toContain(
      `${ADDRESS}/p2p/${peerIdOf(listedIn("uwe", "sara")?.publicKey ?? expect.fail())}`,
    );
    // The operator keeps an entry of which it has no card.
    copy("uwe/joined.json", "ours/cluster.json");
    await admitted("xena");
    expect(listedIn("ours", "wim")).toBeDefined();
  });

  it("stays in a member's next file, after an older one was saved over its copy", async () => {
    copy("sara/joined.json", "uwe/cluster.json");
    await admit("uwe", "xena/card.json");
    expect([listedIn("uwe", "sara")?.address, listedIn("uwe", "wim")?.nodeId]).toEqual([
      ADDRESS,
      "wim",
    ]);
    await admit("sara", "xena/card.json");
    expect(listedIn("sara", "sara")?.address).toBe(ADDRESS);
  });

  it.each(["ours", "uwe"])(
    "is not undone by an older card at %s, unless that is asked for",
    async (directory) => {
      const name = `yuri-${directory}`;
      await create(name, `spare-${name}`);
      await admitted(name);
      await join(name);
      copy(`${name}/card.json`, "old.json");
      await setAddress(name, ADDRESS);
      await admit(directory, `${name}/card.json`);
      const before = contentOf(directory);
      expect(await admit(directory, "old.json")).toEqual(
        failure(1, `replace the address ${ADDRESS}`),
      );
      expect(await admit(directory, `spare-${name}/card.json`)).toEqual(
        failure(1, "replace the keys"),
      );
      expect(contentOf(directory)).toEqual(before);

      expect((await admit(directory, "old.json", "--older")).code).toBe(0);
      await admit(directory, "xena/card.json");
      expect(listedIn(directory, name)?.address).toBe(readJson(at("old.json")).address);
    },
  );

  it("is not undone by a card of version 1, and no card from the future blocks it", async () => {
    await create("zoe");
    const keys = {
      node: createVoteSigner(readSeed(at("zoe/node.key"))),
      evm: createCertificateSigner({
        privateKey: fs.readFileSync(at("zoe/evm.key"), "utf8").trim(),
      }),
    };
    const admitWith = (address: string, issuedAt?: Date) => {
      const card = makeCard({ nodeId: unwrap(parseNodeId("zoe")), address, issuedAt }, keys);
      fs.writeFileSync(at("zoe.json"), JSON.stringify(card));
      return admit("ours", "zoe.json");
    };
    const first = "/dns4/first.example/tcp/1";
    expect((await admitWith(first)).code).toBe(0);
    expect(await admitWith(first, new Date("2999-01-01"))).toEqual(failure(1, "is dated 2999"));
    expect((await admitWith(ADDRESS, new Date())).code).toBe(0);
    expect(await admitWith(first)).toEqual(failure(1, "no date, against"));
    const redated = { ...readJson(at("zoe/card.json")), issuedAt: new Date().toISOString() };
    fs.writeFileSync(at("zoe.json"), JSON.stringify(redated));
    expect(await admit("ours", "zoe.json")).toMatchObject({
      stderr: expect.stringContaining("is not signed"),
    });
  });

  it("keeps a listening address that the trustee has chosen", async () => {
    const listen = "/ip4/127.0.0.1/tcp/5001";
    await setAddress("nora", ADDRESS, "--listen", listen);
    await setAddress("nora", "/dns4/again.example/tcp/4010");
    expect(readJson(at("nora/node.json")).network).toEqual({
      listen: [listen],
      announce: ["/dns4/again.example/tcp/4010"],
    });
  });

  it("is signed by a remote signer too", async () => {
    const { url, flags } = await startSigner(31_337);
    await admitted("rolf", ...flags);
    await join("rolf", "ours/cluster.json", "--signer", url);
    expect((await setAddress("rolf", ADDRESS)).code).toBe(0);
    await done("cluster", "admit", at("ours"), at("rolf/card.json"));
    expect(listedIn("ours", "rolf")?.address).toBe(ADDRESS);
  });
});

it("the operator's new endpoints must be on the cluster's chain, and stay out of the file", async () => {
  const deploy = (...flags: readonly string[]) =>
    quorate("cluster", "deploy", at("ours"), ...flags);
  const before = contentOf("ours");
  const other = await startAnvil({ logFile: at("other.log"), chainId: 5 });
  expect(await deploy("--rpc", other.rpcUrl)).toEqual(failure(1, "is on chain 5"));
  const down = `http://127.0.0.1:${await freePort()}`;
  expect(await deploy("--rpc", down)).toEqual(failure(1, "no endpoint answers"));
  expect(await deploy("--rpc", "https://one.example")).toEqual(failure(2, "the only provider"));
  expect(await deploy("--own-endpoint")).toEqual(failure(2, "goes with --rpc"));
  expect(contentOf("ours")).toEqual(before);

  const rpcUrls = [`${rpcUrl}/?key=new-key`];
  await deploy("--rpc", rpcUrl, "--own-endpoint");
  expect(readJson(at("ours/operator.json")).chain.quorum).toBe(1);
  expect((await deploy("--rpc", rpcUrls.join())).stdout).toMatch(/^contract +done/m);
  expect(readJson(at("ours/operator.json")).chain).toEqual({ rpcUrls });
  expect(contentOf("ours")).toEqual({ ...before, "operator.json": expect.any(String) });
});
