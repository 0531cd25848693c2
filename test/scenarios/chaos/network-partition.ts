import { LAST_TWO, ORDER, TWO_MAY_FAIL } from "../lib/cluster/cluster.ts";
import { type Halves, makeHalves, namespacesUnfit } from "../lib/cluster/namespaces.ts";
import { NotRunError, type Scenario } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { LOAD, LONG_DEADLINE, underLoad } from "../lib/under-load.ts";

const GOSSIP_CUT_MS = 4_000;
const CUT_MS = 8_000;
/** Transactions on which only the minority votes while it is cut off. */
const LONELY = 4;
const MINORITY = LAST_TWO;

export const scenario: Scenario = {
  name: "network-partition",
  summary:
    "2 of 5 nodes lose the others, then etcd too: the 3 decide on, the 2 record nothing, and all of it when the network heals",
  short: false,
  settings: LOAD,
  play: async (context) => {
    const reason = namespacesUnfit();
    if (reason !== null) throw new NotRunError(reason);
    const halves = await makeHalves(context, MINORITY);
    const placeOf = (name: string) => halves.placeOf(name);
    const options = { ...TWO_MAY_FAIL, placeOf, protocol: LONG_DEADLINE };
    return await underLoad(context, options, async (scene) => {
      halves.reach(scene.cluster);
      // The trustees' log has no other way between the halves, so one cut is the full one.
      if (ORDER === "trustees") return await withoutBoth(scene, halves);
      scene.remarks.push(
        "5 nodes have no halves of equal size: 3 and 2. All share one etcd, so gossip alone does not divide them",
      );
      await withoutGossip(scene, halves);
      await withoutBoth(scene, halves);
    });
  },
};

async function withoutGossip(scene: Scene, halves: Halves): Promise<void> {
  const cutMs = performance.now();
  halves.setGossip("cut");
  scene.say("no gossip between the halves");
  await scene.recovered("gossip cut", cutMs);
  await scene.watch(GOSSIP_CUT_MS);
  const span = { sinceMs: cutMs, untilMs: performance.now() - 1_500 };
  await scene.allVote(scene.honest, span, "without gossip");
  scene.figures["decided without gossip"] = scene.countBetween("decided", cutMs);
}

async function withoutBoth(scene: Scene, halves: Halves): Promise<void> {
  const { load, progress } = scene;
  const minority = MINORITY.map((name) => scene.node(name));
  const majority = scene.honest.filter((node) => !minority.includes(node));
  const cutMs = performance.now();
  halves.setGossip("cut");
  halves.setEtcd("cut");
  scene.say("the 2 are cut off from everything");
  await scene.recovered("full cut", cutMs);
  const lonely = Array.from({ length: LONELY }, (_, i) => load.offer(`lonely-${i}`, MINORITY));
  await scene.watch(CUT_MS);
  const healMs = performance.now();
  const decided = scene.countBetween("decided", cutMs, healMs);
  scene.figures["while cut"] = { decided, longestGapMs: scene.longestGap(cutMs, healMs) };
  scene.expect(decided > 0, "the majority did not continue");
  for (const { txId } of lonely) {
    scene.expect(!progress.courses.has(txId), "a vote of those that were cut off is in etcd");
    const taken = MINORITY.some((name) => load.accepted.has(`${txId}/${name}`));
    scene.expect(!taken, "a node that was cut off answered RECORDED");
  }
  halves.setEtcd("whole");
  halves.setGossip("whole");
  scene.say("the network is whole again");
  // The majority has its say on what the minority has been waiting with.
  const names = majority.map(({ name }) => name);
  for (const tx of lonely) load.cast(tx, names);
  await scene.recovered("heal", healMs);
  await scene.allVote(minority, { untilMs: healMs }, "after the heal");
}
