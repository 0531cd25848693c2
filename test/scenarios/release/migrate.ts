import assert from "node:assert/strict";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { RULES_VERSION, recordKeyOf } from "@quorate/core";
import { type LocalApp, managedApp } from "@quorate/dev/cluster";
import { startEtcd } from "@quorate/dev/servers";
import { readRecordedEvents } from "@quorate/evm";
import { systemClock } from "@quorate/platform/telemetry";
import {
  HONEST,
  NO_SUBMITTER,
  type PrecharterWorld,
  quorate,
  readJsonFile,
  startPrecharterWorld,
} from "../../upgrade/lib/precharter-world.ts";
import { underWatches } from "../lib/bridge/watched-guard.ts";
import { jsonRpc, quantity, readQuantity } from "../lib/json-rpc.ts";
import type { Order } from "../lib/release/old-cluster.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";

const OUTCOME = "the old stores are emptied, yet each old id is refused, and a new one is recorded";

export const scenarios: readonly Scenario[] = [
  {
    name: "migrate-etcd",
    summary: `a pre-charter cluster moves to a new, secured etcd: ${OUTCOME}`,
    short: false,
    needs: "etcd",
    play: (context) => migrate(context, "etcd"),
  },
  {
    name: "migrate-trustees",
    summary: `a pre-charter backup becomes a cluster without servers: ${OUTCOME}`,
    short: false,
    play: (context) => migrate(context, "trustees"),
  },
];

/** All ids of the fixture. */
const OLD_IDS = [
  "paid-1",
  "paid-2",
  "double",
  "minority-1",
  "minority-2",
  "open",
  "reached",
  "only-in-journal",
  "only-on-chain",
];
const ETHER = 10n ** 18n;

async function migrate(context: ScenarioContext, order: Order): Promise<ScenarioOutcome> {
  const world = await startPrecharterWorld();
  context.atEnd(() => world.stop());
  const { nodes, submitters } = await followTheGuide(context, world, order);
  await world.etcd("deleterange", { key: "/quorate/old/", range_end: "/quorate/old0" });
  await world.sql("DROP SCHEMA quorate_old CASCADE");
  rmSync(world.path("backup"), { recursive: true });

  context.say("starting the new cluster");
  const { signal } = context;
  const apps = [...nodes, ...submitters];
  for (const app of apps) context.atEnd(() => app.stop());
  await Promise.all(apps.map((app) => app.start({ signal })));
  const place = { context, anvil: world.servers.anvil, nodes };
  const [records, payments] = await underWatches(place, () => useNewCluster(context, world, nodes));
  return { problems: [], detail: { oldIds: OLD_IDS.length, records, payments } };
}

/** @returns the number of records in the new contract */
async function useNewCluster(
  context: ScenarioContext,
  world: PrecharterWorld,
  nodes: readonly LocalApp[],
): Promise<number> {
  const { signal } = context;
  for (const node of nodes) await expectOldIdsRefused(node);
  await expectResult(nodes, "new-1");
  await expectInheritance(world, nodes[0]);

  context.say("restarting a node, without its list and with it");
  const [first] = nodes;
  const list = join(first.configFile, "..", "old-ids.txt");
  await first.stop();
  renameSync(list, `${list}.away`);
  await assert.rejects(first.start({ signal }), /the charter names a list of old ids/);
  renameSync(`${list}.away`, list);
  await first.start({ signal });
  await expectOldIdsRefused(first);
  await expectResult(nodes, "new-2");

  // The name was kept, so an old id would have its old key here.
  const { contractAddress } = readJsonFile(first.configFile).chain;
  const { rpcUrl } = world;
  const toBlock = await readQuantity(rpcUrl, "eth_blockNumber", []);
  const filter = { rpcUrl, contractAddress, fromBlock: 0n, toBlock };
  const records = await readRecordedEvents(filter, { clock: systemClock() });
  assert.deepEqual(
    records.map(({ key, value }) => [key, value]),
    ["new-1", "new-2"].map((txId) => [recordKeyOf("old", txId), 7n]),
  );
  // An imported vote that was cast again would have opened its id. This node has run throughout.
  const { transactions } = await createNodeClient(nodes[1]).transactions();
  assert.deepEqual(transactions.map(({ txId }) => txId).toSorted(), ["new-1", "new-2"]);
  return records.length;
}

/** The steps of archive/migrate.md. @returns the new processes, which do not run yet */
async function followTheGuide(context: ScenarioContext, world: PrecharterWorld, order: Order) {
  context.say("prepare, cluster, deploy and join");
  await world.callOldContract("owner", "setSubmitter", [NO_SUBMITTER]);
  const steps = await world.prepared("migrated");
  const { out } = steps;
  const source = order === "etcd" ? [] : ["--backup", world.path("backup")];
  const place = ["--order", order];
  if (order === "etcd") {
    const etcd = await startEtcd({ dataDir: join(context.directory, "etcd"), members: 1 });
    context.atEnd(() => etcd.stop());
    place.push("--etcd", etcd.endpoints[0]);
  }
  const { charter, ids, warnings } = await quorate(...steps.cluster(), ...source, ...place);
  assert.deepEqual(warnings, []);
  assert.equal(ids.RECORDED + ids.ABORTED + ids.OPEN, OLD_IDS.length);

  const payer = world.path("payer.key");
  writeFileSync(payer, world.servers.anvil.accounts[0].privateKey, { mode: 0o600 });
  await quorate("cluster", "deploy-contract", out, "--pay-with", payer);
  if (order === "etcd") {
    await quorate("cluster", "secure-etcd", out);
    await quorate("cluster", "init", out);
  } else {
    for (const { evmAddress } of charter.trustees)
      await jsonRpc(world.rpcUrl, "anvil_setBalance", [evmAddress, quantity(ETHER)]);
  }
  for (const name of HONEST) await quorate(...steps.join(name), ...source, "--accept-changes");

  // Each process must listen where the old one did.
  const appIn = (directory: string, kind: "node" | "submitter", name: string, oldFile: string) =>
    managedApp({ directory }, `@quorate/${kind}`, name, {
      host: "127.0.0.1",
      port: readJsonFile(oldFile).api.port,
    });
  return {
    nodes: HONEST.map((name) => appIn(world.path("migrated"), "node", name, world.nodeFile(name))),
    submitters: order === "etcd" ? [appIn(out, "submitter", "submitter", world.submitterFile)] : [],
  };
}

async function expectOldIdsRefused(node: LocalApp): Promise<void> {
  const client = createNodeClient(node);
  for (const txId of OLD_IDS)
    await assert.rejects(client.vote(txId, "42"), { code: "TX_ARCHIVED" }, `${node.name}: ${txId}`);
}

async function expectResult(nodes: readonly LocalApp[], txId: string): Promise<void> {
  const clients = nodes.map((node) => createNodeClient(node));
  await Promise.all(clients.map((client) => client.vote(txId, "7")));
  const seen = await clients[0].transaction(txId, { until: ["CONFIRMED"], timeoutMs: 60_000 });
  assert.partialDeepStrictEqual(seen, { status: "CONFIRMED", value: "7" });
}

/** A client with its old token finds the old rules, the proven ban and the old results. */
async function expectInheritance(world: PrecharterWorld, { url }: LocalApp): Promise<void> {
  const token = readFileSync(world.path("exported", "grafana.token"), "utf8");
  const client = createNodeClient({ url, token });
  assert.partialDeepStrictEqual(await client.status(), {
    threshold: 3,
    rules: { version: RULES_VERSION, deadlineMs: 180_000 },
  });
  const { bans } = await client.bans();
  assert.deepEqual(
    bans.map(({ nodeId, reason }) => [nodeId, reason]),
    [["trustee-5", "DOUBLE_VOTING"]],
  );
  const { contractAddress } = readJsonFile(world.submitterFile).chain;
  await assert.rejects(client.transaction("paid-1"), {
    code: "TX_ARCHIVED",
    message: new RegExp(`old contract ${contractAddress}.*holds 42 for it`),
  });
}
