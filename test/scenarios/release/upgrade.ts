import assert from "node:assert/strict";
import type { LocalNode } from "@quorate/localcluster";
import { CURRENT, FIRST, type Release, SECOND, type Tag } from "../../release/lib/releases.ts";
import { underWatches } from "../lib/bridge/watched-guard.ts";
import type { ClusterOptions } from "../lib/cluster/cluster.ts";
import type { Addition, AdditionSteps } from "../lib/release/addition.ts";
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
import { retiredIds } from "../lib/release/retired-ids.ts";
import { snapshots } from "../lib/release/snapshots.ts";
import { lostFields, readUnparsedRecords } from "../lib/release/stored-fields.ts";
import { switchOf } from "../lib/release/switches.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import { LOAD } from "../lib/under-load.ts";

/** Where a drill starts. */
interface Origin {
  readonly tag: Tag;
  readonly order: Order;
  readonly options?: ClusterOptions;
  readonly additions?: readonly Addition[];
}

/** An observer needs 256 bits, and a retired id a collector that looks often. */
const SINCE_SECOND: ClusterOptions = {
  valueBits: 256,
  submitterSettings: { retention: { intervalMs: 2_000 } },
};

export const scenarios: readonly Scenario[] = [
  {
    name: "upgrade-etcd",
    summary: `a cluster of ${FIRST.version} is upgraded under load, one node rolled back, and etcd switched: nothing is lost, old programs work, the old backup restores`,
    short: false,
    needs: "etcd",
    settings: LOAD,
    play: (context) => upgrade(context, { tag: FIRST, order: "etcd" }),
  },
  {
    name: "upgrade-trustees",
    summary: `a cluster of ${FIRST.version} without servers is upgraded under load, one node rolled back, and the rules raised: nothing is lost, old programs work, a node rejoins without its blocks`,
    short: false,
    settings: LOAD,
    play: (context) => upgrade(context, { tag: FIRST, order: "trustees" }),
  },
  {
    name: "upgrade-0.2.0-etcd",
    summary: `a cluster of ${SECOND.version} with observers and retired ids is upgraded under load, and a node, an observer and the submitters rolled back: nothing is lost, old programs work, the old backup restores`,
    short: true,
    needs: "etcd",
    settings: LOAD,
    minutesMax: 20,
    play: (context) =>
      upgrade(context, {
        tag: SECOND,
        order: "etcd",
        options: SINCE_SECOND,
        additions: [retiredIds, observers],
      }),
  },
  {
    name: "upgrade-0.2.0-trustees",
    summary: `a cluster of ${SECOND.version} without servers, with observers and a snapshot, is upgraded under load, and a node and an observer rolled back: nothing is lost, old programs work, a node rejoins without its blocks`,
    short: false,
    settings: LOAD,
    minutesMax: 20,
    play: (context) =>
      upgrade(context, {
        tag: SECOND,
        order: "trustees",
        options: SINCE_SECOND,
        additions: [snapshots, observers],
      }),
  },
];

/** How long the load runs on each mix of releases, except in the short form. */
const MIX_MS = 5_000;
/** The short form's share of the rate. */
const SHORT_LOAD = 0.4;

async function upgrade(context: ScenarioContext, origin: Origin): Promise<ScenarioOutcome> {
  const { tag, order } = origin;
  // Bundling blocks this process, so it must not fall into the load.
  for (const app of ["node", "submitter", "cli"] as const) CURRENT.programOf(`@quorate/${app}`);
  const drill = await startOldCluster(context, order, tag, origin.options);
  // An observer needs a node of the second release at least.
  if (context.short || tag === FIRST) return await playOn(drill, origin);
  const place = { context, anvil: drill.cluster.servers.anvil, nodes: drill.nodes };
  const [outcome, payments] = await underWatches(place, () => playOn(drill, origin));
  return { ...outcome, detail: { ...outcome.detail, "payments and holds of the guard": payments } };
}

async function playOn(drill: OldCluster, origin: Origin): Promise<ScenarioOutcome> {
  const { tag, order } = origin;
  const { old, stage, cluster, nodes } = drill;
  const { context } = stage;
  await makeHistory(drill);
  const additions: AdditionSteps[] = [];
  for (const add of origin.additions ?? []) additions.push(await add(drill));
  await exportFiles(drill);
  if (order === "trustees") await copyKeys(drill);
  const past = await readPast(drill, nodes[0]);
  // In this order the first release names no chain transaction for a result, and later ones do.
  if (order === "trustees" && tag === FIRST)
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
    for (const release of tag === FIRST ? [CURRENT] : [CURRENT, old, CURRENT]) {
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
  return outcome;
}
