import { once } from "node:events";
import { RULES_VERSION } from "@quorate/core";
import { startEtcd } from "@quorate/dev/servers";
import { signFormats } from "@quorate/engine";
import { createEtcdTallyStore, secureEtcd } from "@quorate/etcd-mode/etcd-store";
import { toolDependencies } from "@quorate/founding";
import { castVotes, MemoryChain, SimClock, TallyFixture, testCluster } from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import { upgradeAction } from "./upgrade.ts";

const NEWEST = { version: RULES_VERSION };
const scratch = useScratch();
let hosts;
let clusters = 0;

beforeAll(async () => {
  const server = await startEtcd({ dataDir: scratch("etcd"), members: 1 });
  hosts = server.members.map(({ clientUrl }) => clientUrl);
  return () => server.stop();
});

/** A cluster of three at data version 2. Its first two nodes run this release, and the third is offline. */
async function oldCluster() {
  const clusterId = `upgrade-${clusters++}`;
  const { set, nodes } = testCluster({ trustees: 3, threshold: 2, clusterId, rules: NEWEST });
  const open = (formats?) => {
    const limits = { requestTimeoutMs: 5_000, dialTimeoutMs: 5_000 };
    const store = createEtcdTallyStore(
      { hosts, clusterId, formats, ...limits },
      toolDependencies(),
    );
    onTestFinished(() => store.stop());
    return store;
  };
  const etcd = open();
  await etcd.initCluster(set);
  const raw = new Etcd3({ hosts });
  await raw.put(`/quorate/${clusterId}/config/data_version`).value("2");
  raw.close();

  const formatsBy = (index, startedAtMs = 1_000) =>
    signFormats(clusterId, startedAtMs, nodes[index].signer);
  const startNode = async (index, formats) => {
    const { peerId, nodeId } = nodes[index];
    const run = { addresses: [], apiUrl: null, version: "any", startedAtMs: 1_000 };
    void etcd.announce({ peerId, nodeId, ...run, formats }, 60, {});
    await expect.poll(() => etcd.readPresence()).toHaveLength(index + 1);
  };
  const startSubmitter = async (name, formats) => {
    const store = open(formats);
    store.campaign("projector", name, 60, (lost) => once(lost, "abort")).catch(() => {});
    await expect
      .poll(() => etcd.readSubmitters())
      .toContainEqual(expect.objectContaining({ name }));
    return store;
  };
  const bans = new Map();
  const upgrade = async (request = {}) => {
    const out = recordingTerminal({ json: true });
    const cluster = { etcd, config: await etcd.readConfig(), bans };
    const code = await upgradeAction({ without: [], ...request }, out, cluster);
    const { outcome, processes } = JSON.parse(out.stdout());
    const notReady = processes
      .filter(({ state }) => state !== "ready")
      .map(({ name, state }) => `${name} ${state}`);
    return [code, outcome, (await etcd.readConfig()).dataVersion, ...notReady];
  };
  for (const index of [0, 1]) await startNode(index, formatsBy(index));
  return { etcd, nodes, bans, formatsBy, startNode, startSubmitter, upgrade };
}

test("the upgrade waits for every trustee, a dry run changes nothing, and a repeat is harmless", async () => {
  const { etcd, upgrade, startNode, formatsBy } = await oldCluster();
  expect(await upgrade()).toEqual([1, "blocked", 2, "node-003 offline"]);
  await startNode(2, formatsBy(2));
  expect(await upgrade({ dryRun: true })).toEqual([0, "ready", 2]);
  expect(await upgrade()).toEqual([0, "upgraded", 3]);
  await etcd.raiseDataVersion(2);
  expect(await upgrade()).toEqual([0, "current", 3]);
});

test.each([
  ["are not announced", () => undefined],
  ["another trustee has signed", (formatsBy) => formatsBy(0)],
  ["are of its run before a rollback", (formatsBy) => formatsBy(2, 999)],
])("a node whose formats %s is outdated", async (_, formats) => {
  const { upgrade, startNode, formatsBy } = await oldCluster();
  await startNode(2, formats(formatsBy));
  expect(await upgrade()).toEqual([1, "blocked", 2, "node-003 outdated"]);
});

test("an older submitter blocks the upgrade even as a standby, and a banned trustee does not", async () => {
  const { upgrade, startSubmitter, bans, nodes } = await oldCluster();
  bans.set(nodes[2].peerId, {});
  await startSubmitter("new", { data: 3, rules: 1, schema: 5 });
  const old = await startSubmitter("old", undefined);
  expect(await upgrade()).toEqual([1, "blocked", 2, "node-003 banned", "old outdated"]);
  await old.stop();
  expect(await upgrade()).toEqual([0, "upgraded", 3, "node-003 banned"]);
});

test("an older process that starts while the ids are indexed blocks the upgrade", async () => {
  const { etcd, upgrade, startNode, startSubmitter, formatsBy } = await oldCluster();
  await startNode(2, formatsBy(2));
  const listStored = etcd.listStored.bind(etcd);
  etcd.listStored = async (...call) => {
    await startSubmitter("old", undefined);
    return await listStored(...call);
  };
  expect(await upgrade()).toEqual([1, "blocked", 2, "old outdated"]);
});

test("--without leaves out only the process that it names", async () => {
  const { upgrade } = await oldCluster();
  await expect(upgrade({ without: ["node-3"] })).rejects.toThrow("node-3 names no process");
  expect(await upgrade({ without: ["node-001"] })).toEqual([1, "blocked", 2, "node-003 offline"]);
  expect(await upgrade({ without: ["node-003"] })).toEqual([0, "upgraded", 3, "node-003 left-out"]);
});

test("in a secured etcd the submitter's user upgrades, and a node's is told so before any work", async () => {
  const server = await startEtcd({ dataDir: scratch("secured"), members: 1 });
  onTestFinished(() => server.stop());
  const where = { hosts: [...server.endpoints], clusterId: "secured" };
  const users = ["node", "submitter"].map((role) => ({ name: role, role, password: role }));
  const [anonymous, node, submitter] = [undefined, ...users].map((user) => {
    const options = { ...where, security: { user }, requestTimeoutMs: 5_000, dialTimeoutMs: 5_000 };
    const store = createEtcdTallyStore(options, toolDependencies());
    onTestFinished(() => store.stop());
    return store;
  });
  const fixture = new TallyFixture(where.clusterId, 3);
  await anonymous.initCluster(fixture.charter);
  const raw = new Etcd3({ hosts: where.hosts });
  await raw.put("/quorate/secured/config/data_version").value("2");
  raw.close();
  await secureEtcd({ ...where, rootPassword: "root", users }, toolDependencies());
  const config = await node.readConfig();
  const votes = [fixture.vote(0, "open", 7n)];
  await castVotes(node, fixture.charter, config.epochVersion, { txId: "open", votes });

  const out = recordingTerminal();
  const without = config.set.trustees.map(({ nodeId }) => nodeId);
  const { domain } = new MemoryChain({ cluster: { set: config.set } }, { clock: new SimClock() });
  const access = { config, chain: { domain }, bans: new Map(), openOwnKey: () => null };
  const upgrade = (etcd, dryRun = false) =>
    upgradeAction({ without, dryRun }, out, { ...access, etcd, store: etcd, nowSeconds: 1 });
  await expect(upgrade(node)).rejects.toThrow("the submitter's configuration");
  expect(await upgrade(submitter, true)).toBe(0);
  expect(out.stderr()).not.toMatch(/indexing|configuration/);
  expect(await upgrade(node, true)).toBe(0);
  expect(out.stderr()).toContain("the submitter's configuration");
  expect((await node.readConfig()).dataVersion).toBe(2);
  expect(await upgrade(submitter)).toBe(0);
  expect(out.stderr()).toContain("1 of 1 ids are open");
  expect((await node.readConfig()).dataVersion).toBe(3);
  expect(await node.readProposals()).toMatchObject([{ charter: { rules: NEWEST } }]);
});
