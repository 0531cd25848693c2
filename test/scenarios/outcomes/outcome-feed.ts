import { join } from "node:path";
import { bundleOf, startCluster } from "@quorate/dev/cluster";
import { ORDER } from "../lib/cluster/cluster.ts";
import { FeedRun } from "../lib/outcomes/feed-run.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import { Scene, type SceneOptions } from "../lib/scene.ts";
import { attempt } from "../lib/soak/steps.ts";

const VICTIMS = ["both", "node", "consumer"] as const;
/** An id on which a trustee is silent leaves etcd only after this time. */
const DEADLINE_MS = 20_000;
const SMALL_SNAPSHOTS_NODE = join(import.meta.dirname, "../../kit/hooks/small-snapshots-node.ts");

/** In each mode, what makes the cluster forget within a minute. */
const FORGETFUL: Readonly<Record<typeof ORDER, SceneOptions>> = {
  etcd: {
    protocol: { deadlineMs: DEADLINE_MS },
    submitterSettings: {
      retention: { intervalMs: 2_000, votesMs: 10_000, earlyAfterMs: 10_000, recordsMs: 20_000 },
    },
  },
  trustees: {
    protocol: { deadlineMs: DEADLINE_MS, version: 2 },
    startCluster: (parameters) =>
      startCluster({ ...parameters, programOf: () => [bundleOf(SMALL_SNAPSHOTS_NODE)] }),
  },
};

export const scenario: Scenario = {
  name: "outcome-feed",
  summary:
    "a node and the consumer of its outcome feed are killed repeatedly, and the node stays down until ids are retired or blocks pruned: the consumer gets each record and each abort once",
  short: false,
  settings: { ids: 2_000, kills: 12 },
  minutesMax: 30,
  play,
};

/** Half of the ids end while the node is down. Half of the kills come before that, and half after. */
async function play(context: ScenarioContext): Promise<ScenarioOutcome> {
  const { ids, kills } = context.settings;
  const shape = { trustees: 4, threshold: 3, ledger: true, stepsDirectory: null };
  const options = { ...shape, ...FORGETFUL[ORDER] };
  const scene = new Scene(context, ...(await Scene.prepare(context, options)), options);
  const run = new FeedRun(scene);
  const idsPerKill = Math.ceil(ids / 2 / kills);
  await attempt(scene, "the run", async () => {
    for (let kill = 0; kill < kills; kill++) {
      // The next kill then falls into the delivery of what the node has missed.
      if (kill === Math.floor(kills / 2)) await run.missWhileDown(ids - kills * idsPerKill);
      await run.crashAmid(idsPerKill, VICTIMS[kill % VICTIMS.length]);
    }
    await run.check();
  });
  return { problems: scene.problems, detail: scene.figures };
}
