import assert from "node:assert/strict";
import type { LocalNode } from "@quorate/localcluster";
import { CURRENT, FIRST, type Release } from "../../release/lib/releases.ts";
import { audit, exportFiles, LONE, makeHistory, OPEN, RESULT } from "../lib/release/history.ts";
import { restoreOldBackup } from "../lib/release/old-backup.ts";
import { type OldCluster, type Order, startOldCluster } from "../lib/release/old-cluster.ts";
import {
  expectBound,
  readPast,
  useOldClient,
  useOldCommandLine,
} from "../lib/release/old-programs.ts";
import { expectRaiseBlocked, raiseRules } from "../lib/release/raise-rules.ts";
import { lostFields, readUnparsedRecords } from "../lib/release/stored-fields.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import { LOAD } from "../lib/under-load.ts";

export const scenarios: readonly Scenario[] = [
  {
    name: "upgrade-etcd",
    summary: `a cluster of ${FIRST.version} is upgraded under load, and one node rolled back: nothing is lost, old programs work, the old backup restores`,
    short: true,
    needs: "etcd",
    settings: LOAD,
    play: (context) => upgrade(context, "etcd"),
  },
  {
    name: "upgrade-trustees",
    summary: `a cluster of ${FIRST.version} without servers is upgraded under load, one node rolled back, and the rules raised to version 2: nothing is lost, old programs work`,
    short: true,
    settings: LOAD,
    play: (context) => upgrade(context, "trustees"),
  },
];

/** How long the load runs on each mix of releases, except in the short form. */
const MIX_MS = 5_000;

async function upgrade(context: ScenarioContext, order: Order): Promise<ScenarioOutcome> {
  // Bundling blocks this process, so it must not fall into the load.
  for (const app of ["node", "submitter", "cli"] as const) CURRENT.programOf(`@quorate/${app}`);
  const drill = await startOldCluster(context, order);
  const { old, stage, cluster, nodes } = drill;
  await makeHistory(drill);
  await exportFiles(drill);
  const past = await readPast(drill, nodes[0]);
  // In this order the old release names no chain transaction for a result, and the new one does.
  if (order === "trustees")
    for (const one of past.transactions) if (one.status === "CONFIRMED") delete one.chain;
  const oldRecords = readUnparsedRecords(drill, nodes[0]);

  let newestResult = RESULT.txId;
  let results = 0;
  /** All nodes vote on one more id, which must reach the chain. */
  const expectWork = async () => {
    newestResult = `mix-${++results}`;
    await stage.vote(newestResult);
    await stage.reached(newestResult, "confirmed");
    if (!context.short) await stage.rest(MIX_MS);
  };
  const replaceNode = async (node: LocalNode, release: Release, how?: "kill") => {
    await drill.replace([node], release, how);
    assert.partialDeepStrictEqual(await readPast(drill, node), past);
    await expectBound(drill, node, newestResult);
    await expectWork();
  };

  stage.hasTakeover = true;
  stage.putLoad({ ...context.settings, prefix: "during" }).start();
  await replaceNode(nodes[0], CURRENT);
  // This one finds the write-ahead logs of a crash.
  await replaceNode(nodes[1], CURRENT, "kill");
  await stage.vote(OPEN[0], nodes.slice(2));
  await replaceNode(nodes[2], CURRENT);
  await replaceNode(nodes[3], CURRENT);
  if (order === "etcd") {
    await expectSwitchBlocked(drill, ["submitter", "submitter"]);
    await drill.replace(cluster.submitters, CURRENT);
    await expectWork();
  }
  const lost = lostFields(oldRecords, readUnparsedRecords(drill, nodes[0]));
  stage.expect(lost.length === 0, `stored fields are gone: ${lost.join(", ")}`);

  await replaceNode(nodes[0], old);
  // This command reads the store itself.
  assert.match(await drill.cli(old, nodes[1]).run("trustee", "list"), /trustee-4/);
  if (order === "etcd") await expectSwitchBlocked(drill, ["node"]);
  else await expectRaiseBlocked(drill, nodes[0]);
  await replaceNode(nodes[0], CURRENT);
  const sinceCopy = ["--since", drill.path("ledger-copy")];
  if (order === "etcd") await switchCluster(drill);
  else {
    // A third charter ends the first one's day of grace, and the old audit can't read it.
    await stage.vote(LONE, nodes.slice(1));
    await stage.reached(LONE, "confirmed");
    await audit(drill, old, ...sinceCopy);
    const { epoch, charter, rules } = await raiseRules(drill);
    Object.assign(past, { epoch, charter, rules });
  }
  await expectWork();
  // The first start on switched data, with ids that the old release left open.
  await replaceNode(nodes[2], CURRENT);

  stage.say(`the client and the command line of ${old.version}`);
  if (order === "etcd") await stage.vote(LONE, nodes.slice(1));
  await stage.vote(OPEN[1], nodes.slice(2));
  await useOldClient(drill, "old-client");
  await useOldCommandLine(drill, "old-command-line");

  const { figures } = await stage.close();
  const refused = stage.loads.flatMap((load) => load.refused);
  stage.expect(refused.length === 0, `votes were refused: ${JSON.stringify(refused.slice(0, 5))}`);
  const outcome = { problems: stage.problems, detail: figures };
  if (stage.problems.length > 0) return outcome;

  await audit(drill, CURRENT, ...sinceCopy);
  if (order === "etcd") {
    await audit(drill, old, ...sinceCopy);
    await restoreOldBackup(drill);
    assert.partialDeepStrictEqual(await readPast(drill, nodes[0]), past);
  }
  return outcome;
}

const SWITCH = ["cluster", "upgrade", "--config", "submitter.json"];

const dataVersionOf = async ({ stage }: OldCluster) =>
  (await stage.under("config/")).get("data_version");

/** @param outdated the kind of each process that still runs the old release */
async function expectSwitchBlocked(drill: OldCluster, outdated: readonly string[]): Promise<void> {
  const { attempt } = drill.cli(CURRENT, drill.cluster.submitter);
  const { code, stdout, output } = await attempt(...SWITCH, "--json");
  assert.equal(code, 1, `cluster upgrade was not refused: ${output}`);
  const named = JSON.parse(stdout).processes.filter(({ state }) => state === "outdated");
  assert.deepEqual(
    named.map(({ kind }) => kind),
    outdated,
  );
  assert.equal(await dataVersionOf(drill), "2");
}

async function switchCluster(drill: OldCluster): Promise<void> {
  const { run } = drill.cli(CURRENT, drill.cluster.submitter);
  drill.stage.say("quorate cluster upgrade");
  await run(...SWITCH, "--dry-run");
  assert.equal(await dataVersionOf(drill), "2");
  await run(...SWITCH);
  assert.equal(await dataVersionOf(drill), "3");
}
