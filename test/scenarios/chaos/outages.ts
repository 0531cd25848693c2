import { createNodeClient } from "@quorate/api";
import { leaderIndex } from "@quorate/dev/servers/testing";
import { readLogs } from "../lib/check/find.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import { readQuantity } from "../lib/json-rpc.ts";
import { shareOfCapacity } from "../lib/load/capacity.ts";
import type { Scene } from "../lib/scene.ts";
import { chaos, LOAD } from "../lib/under-load.ts";

const ETCD_DOWN_MS = 5_000;
const POSTGRES_DOWN_MS = 5_500;
/** What was sent before PostgreSQL is killed is mined within so many blocks. */
const MINED_BLOCKS = 3n;
/** The load beside a starved node: this share of the capacity, and at most so many times the usual load. */
const HEAVY = { share: 0.2, timesMax: 10 };
const SHORT_DEADLINE = { deadlineMs: 10_000 };

export const scenarios = [
  {
    name: "etcd-failure",
    summary:
      "the leader of 3 etcd members is killed: another is elected and everything goes on, also when it comes back",
    needs: "etcd" as const,
    etcdMembers: 3 as const,
    act: killEtcdLeader,
  },
  {
    name: "postgres-failure",
    summary:
      "PostgreSQL is killed: votes are decided, nothing new reaches the chain; submissions resume when it is back",
    needs: "PostgreSQL" as const,
    act: killPostgres,
  },
  {
    name: "slow-node",
    summary: "up to ten times the load, and one node runs a tenth of the time: all its votes count",
    protocol: SHORT_DEADLINE,
    act: starveNode,
  },
  {
    name: "slow-restart",
    summary:
      "a node is down over many deadlines: it is shown as absent, and is back with its next vote",
    protocol: SHORT_DEADLINE,
    act: restartSlowly,
  },
  {
    name: "upgrade",
    summary: "each node is restarted in turn, then all submitters: every vote counts",
    protocol: SHORT_DEADLINE,
    act: upgrade,
  },
].map(chaos);

async function killEtcdLeader(scene: Scene): Promise<void> {
  const { etcd } = scene.cluster.servers;
  const leader = etcd.members[await leaderIndex(etcd)];
  if (leader === undefined) throw new Error("etcd has no leader");
  const killedMs = performance.now();
  await leader.kill();
  scene.say(`${leader.name} is killed`);
  try {
    const elected = async (): Promise<boolean> => (await leaderIndex(etcd)) >= 0;
    await scene.comes(elected, "another leader of etcd");
    await scene.recovered("kill", killedMs);
    await scene.watch(ETCD_DOWN_MS);
    scene.figures["with 2 members"] = {
      decided: scene.countBetween("decided", killedMs),
      longestGapMs: scene.longestGap(killedMs, performance.now()),
    };
  } finally {
    await leader.restart();
  }
  const backMs = performance.now();
  await scene.watch(2_000);
  await scene.recovered("return", backMs);
}

async function killPostgres(scene: Scene): Promise<void> {
  const { servers, submitters, places } = scene.cluster;
  const recorded = async (): Promise<number> => (await readLogs(places)).length;
  const killedMs = performance.now();
  await servers.postgres.kill();
  scene.say("PostgreSQL is killed");
  await scene.recovered("kill", killedMs);
  const head = () => readQuantity(places.rpcUrl, "eth_blockNumber", []);
  const mined = (await head()) + MINED_BLOCKS;
  await scene.comes(async () => (await head()) >= mined, "the blocks for what was sent before");
  const before = await recorded();
  await scene.watch(POSTGRES_DOWN_MS);
  const sent = (await recorded()) - before;
  const upMs = performance.now();
  const decided = scene.countBetween("decided", killedMs, upMs);
  scene.figures["decided while down"] = decided;
  scene.expect(decided > 0, "no votes were decided meanwhile");
  scene.expect(sent === 0, `${sent} were sent although nothing could be stored`);
  await servers.postgres.restart();
  scene.say("PostgreSQL is back");
  await Promise.all(submitters.map((app) => app.start()));
  await scene.comes(
    async () => (await recorded()) > before,
    "the first result on the chain after the restart",
    { timeoutMs: 60_000, sinceMs: upMs },
  );
  await scene.recovered("restart", upMs, "confirmed");
}

async function starveNode(scene: Scene): Promise<void> {
  const slow = scene.node("trustee-5");
  scene.late.add(slow.name);
  const { rate } = { ...LOAD, ...scene.context.settings };
  const heavy = await shareOfCapacity(scene, HEAVY.share, HEAVY.timesMax * rate);
  for (let second = 0; second < (1.5 * SHORT_DEADLINE.deadlineMs) / 1_000; second++) {
    for (let i = 0; i < heavy - rate; i++) scene.load.offer(`more-${second}-${i}`);
    await slow.pause();
    await scene.rest(900).finally(() => slow.resume());
    await scene.rest(100);
  }
  await scene.allVote([slow], { untilMs: performance.now() }, "under the heavy load");
}

async function restartSlowly(scene: Scene): Promise<void> {
  const [watcher, slow] = [scene.node("trustee-1"), scene.node("trustee-5")];
  const since = async (): Promise<string | undefined> => {
    const { trustees } = await createNodeClient(watcher).status();
    return trustees.find(({ nodeId }) => nodeId === slow.name)?.absence?.since;
  };
  const gauge = (): Promise<number> =>
    metricOf(watcher, "trustee_absent_since_timestamp_seconds", { node: slow.name });
  scene.late.add(slow.name).add(watcher.name);
  scene.hasTakeover = true;
  await slow.stop();
  await scene.comes(async () => (await gauge()) > 0, "the absence");
  const first = await since();
  scene.figures["absent since"] = first;
  await watcher.stop();
  await watcher.start();
  // Neighbouring transactions may be judged out of order.
  const isSame = async () => Math.abs((await gauge()) - Date.parse(first ?? "") / 1_000) < 3;
  await scene.comes(isSame, "the same beginning after a restart of trustee-1");
  await slow.start();
  await scene.allVote([slow], { untilMs: performance.now() }, "after its return");
  await scene.comes(async () => !(await since()) && (await gauge()) === 0, "the absence to end");
}

/** "Replace the processes" of docs/operate/upgrade.md. The release stays the same. */
async function upgrade(scene: Scene): Promise<void> {
  const { nodes, submitters } = scene.cluster;
  for (const { name } of nodes) scene.late.add(name);
  scene.hasTakeover = true;
  for (const group of [...nodes.map((node) => [node]), submitters]) {
    await Promise.all(group.map((app) => app.stop()));
    await Promise.all(group.map((app) => app.start()));
  }
  await scene.recovered("upgrade", performance.now(), "confirmed");
  await scene.allVote(nodes, { untilMs: performance.now() }, "after the upgrade");
}
