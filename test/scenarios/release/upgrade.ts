import assert from "node:assert/strict";
import type { LocalNode } from "@quorate/localcluster";
import {
  CURRENT,
  has,
  LATEST,
  RELEASED,
  type Release,
  type Tag,
} from "../../release/lib/releases.ts";
import { underWatches } from "../lib/bridge/watched-guard.ts";
import type { Addition, AdditionSteps } from "../lib/release/addition.ts";
import { earlierOutcomes } from "../lib/release/earlier-outcomes.ts";
import { audit, exportFiles, LONE, makeHistory, OPEN, RESULT } from "../lib/release/history.ts";
import { observers } from "../lib/release/observers.ts";
import { copyKeys, restoreOldBackup } from "../lib/release/old-backup.ts";
import { type OldCluster, type Order, startOldCluster } from "../lib/release/old-cluster.ts";
import {
  expectBound,
  expectOldReadersRefuse,
  readPast,
  useOldClient,
  useOldCommandLine,
  useOldReaders,
} from "../lib/release/old-programs.ts";
import { payments } from "../lib/release/payments.ts";
import { presence } from "../lib/release/presence.ts";
import { retiredIds } from "../lib/release/retired-ids.ts";
import { snapshots } from "../lib/release/snapshots.ts";
import { lostFields, readUnparsedRecords } from "../lib/release/stored-fields.ts";
import { switchOf } from "../lib/release/switches.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import { LOAD } from "../lib/under-load.ts";

const ORDERS: readonly Order[] = ["etcd", "trustees"];

export const scenarios: readonly Scenario[] = RELEASED.flatMap((tag) =>
  ORDERS.map((order) => ({
    name: `upgrade-${tag.version}-${order}`,
    summary: `a cluster of ${tag.version} ${order === "etcd" ? "with etcd" : "in the trustees' order"} is upgraded under load, and parts of it are rolled back: nothing is lost, old programs work, and what was saved restores`,
    short: tag === LATEST && order === "etcd",
    ...(order === "etcd" && { needs: "etcd" as const }),
    settings: LOAD,
    minutesMax: 20,
    play: (context) => upgrade(context, tag, order),
  })),
);

/** The features of a release that its drill carries through the upgrade. */
function additionsOf(tag: Tag, order: Order): Addition[] {
  const additions: Addition[] = [];
  if (order === "etcd" && has(tag, "retired-ids")) additions.push(retiredIds);
  if (order === "trustees") additions.push(presence);
  if (order === "trustees" && has(tag, "rules-2")) additions.push(snapshots);
  if (has(tag, "relay")) additions.push(payments);
  else if (has(tag, "observer")) additions.push(observers);
  // Last, so that it finds the results of the others.
  if (has(tag, "approvals")) additions.push(earlierOutcomes);
  return additions;
}

/** How long the load runs on each mix of releases, except in the short form. */
const MIX_MS = 5_000;
/** The short form's share of the rate. */
const SHORT_LOAD = 0.4;

async function upgrade(context: ScenarioContext, tag: Tag, order: Order): Promise<ScenarioOutcome> {
  // Bundling blocks this process, so it must not fall into the load.
  for (const app of ["node", "submitter", "cli"] as const) CURRENT.programOf(`@quorate/${app}`);
  const drill = await startOldCluster(context, order, tag);
  // Today's watches run beside the nodes of a release that has observers, and no watch of its own.
  const borrowsWatches = has(tag, "observer") && !has(tag, "watch");
  if (context.short || !borrowsWatches) return await playOn(drill, tag);
  const place = { context, anvil: drill.cluster.servers.anvil, nodes: drill.nodes };
  const [outcome, count] = await underWatches(place, () => playOn(drill, tag));
  return { ...outcome, detail: { ...outcome.detail, "payments and holds of the guard": count } };
}

async function playOn(drill: OldCluster, tag: Tag): Promise<ScenarioOutcome> {
  const { old, order, stage, cluster, nodes } = drill;
  const { context } = stage;
  await makeHistory(drill);
  const additions: AdditionSteps[] = [];
  for (const add of additionsOf(tag, order)) additions.push(await add(drill));
  await exportFiles(drill);
  if (order === "trustees") await copyKeys(drill);
  const past = await readPast(drill, nodes[0]);
  // In this order the first release names no chain transaction for a result, and later ones do.
  if (order === "trustees" && !has(tag, "rules-2"))
    for (const one of past.transactions) if (one.status === "CONFIRMED") delete one.chain;
  const oldRecords = readUnparsedRecords(drill, nodes[0]);
  const theSwitch = await switchOf(drill);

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
  const rate = context.settings["rate"] * (context.short ? SHORT_LOAD : 1);
  stage.putLoad({ ...context.settings, rate, prefix: "during" }).start();
  await replaceNode(nodes[0], CURRENT);
  // This one finds the write-ahead logs of a crash.
  await replaceNode(nodes[1], CURRENT, "kill");
  await stage.vote(OPEN[0], nodes.slice(2));
  for (const { whileMixed } of additions) await whileMixed();
  await replaceNode(nodes[2], CURRENT);
  await replaceNode(nodes[3], CURRENT);
  if (order === "etcd") {
    await theSwitch?.expectBlocked(cluster.submitters);
    // The first release refuses the migrated schema. Later ones can be rolled back on it.
    const rollsBack = has(tag, "schema-7") && !context.short;
    for (const release of rollsBack ? [CURRENT, old, CURRENT] : [CURRENT]) {
      await drill.replace(cluster.submitters, release);
      await expectWork();
    }
  }
  const lost = lostFields(oldRecords, readUnparsedRecords(drill, nodes[0]));
  stage.expect(lost.length === 0, `stored fields are gone: ${lost.join(", ")}`);

  await replaceNode(nodes[0], old);
  await theSwitch?.expectBlocked([nodes[0]]);
  await replaceNode(nodes[0], CURRENT);
  if (order === "trustees") {
    // A third charter would end the first one's day of grace.
    await stage.vote(LONE, nodes.slice(1));
    await stage.reached(LONE, "confirmed");
  }
  if (theSwitch !== null) {
    await useOldReaders(drill);
    Object.assign(past, await theSwitch.make());
    await expectWork();
    // The first start on switched data, with ids that the old release left open.
    await replaceNode(nodes[2], CURRENT);
  }
  for (const { afterUpgrade } of additions) await afterUpgrade?.();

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

  await audit(drill, CURRENT, "--since", drill.path("ledger-copy"));
  const hasNewerRules = order === "trustees" && theSwitch !== null;
  await (hasNewerRules ? expectOldReadersRefuse(drill) : useOldReaders(drill));
  await restoreOldBackup(drill);
  assert.partialDeepStrictEqual(await readPast(drill, nodes[0]), past);
  for (const { afterRestore } of additions) await afterRestore?.();
  return { ...outcome, detail: { ...figures, ...stage.figures } };
}
