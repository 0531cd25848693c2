import { underWatches } from "../lib/bridge/watched-guard.ts";
import { withChain } from "../lib/cluster/cluster.ts";
import { shareOfCapacity } from "../lib/load/capacity.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "../lib/scenario.ts";
import { Scene } from "../lib/scene.ts";
import { EtcdSoak } from "../lib/soak/etcd-soak.ts";
import { LogSoak } from "../lib/soak/log-soak.ts";
import { Offers } from "../lib/soak/offers.ts";
import { startPrunedChain } from "../lib/soak/pruned-chain.ts";
import { SoakRun } from "../lib/soak/soak-run.ts";
import { attempt } from "../lib/soak/steps.ts";

const FINALITY_BLOCKS = 64;
/**
 * The load, as a share of what the nodes record in bursts. A steady load costs more for each id, and
 * with etcd the same cores also run its history and its removal.
 */
const SHARE = { etcd: 0.06, trustees: 0.15 };
/** Anvil slows down as its state grows. */
const RATE_MAX = 50;

/** An id lives about three minutes in etcd. */
const LONG = {
  chain: { blockMs: 1_000, statesMax: 2 * FINALITY_BLOCKS },
  deadlineMs: 30_000,
  outageMs: 60_000,
  retention: { intervalMs: 10_000, votesMs: 60_000, recordsMs: 120_000 },
};

/** An id lives about half a minute. */
const SHORT = {
  minutes: 1.2,
  rate: 10,
  chain: { blockMs: 100, statesMax: 1_000 },
  deadlineMs: 5_000,
  outageMs: 3_000,
  retention: { intervalMs: 2_000, votesMs: 10_000, recordsMs: 20_000 },
};

export const scenario: Scenario = {
  name: "soak",
  summary:
    "ids pass through their whole life under restarts, an absent trustee and a chain outage: etcd grows only by aborts, stored blocks and memory stay level, nothing is lost or recorded twice, and no watch pauses",
  short: true,
  // A rate of 0 is a share of the capacity.
  settings: { minutes: 45, rate: 0 },
  // `--set minutes` may ask for hours, and each wait of the run has its own limit.
  minutesMax: 25 * 60,
  play: soak,
};

async function soak(context: ScenarioContext): Promise<ScenarioOutcome> {
  const plan = context.short ? SHORT : { ...LONG, ...context.settings };
  const { votesMs, recordsMs } = plan.retention;
  const anvil = await startPrunedChain(context, plan.chain);
  const options = {
    servers: withChain(await context.servers({ etcdMembers: 1 }), anvil),
    submitters: 2,
    ledger: true,
    confirmations: FINALITY_BLOCKS,
    protocol: { deadlineMs: plan.deadlineMs },
    stepsDirectory: null,
    submitterSettings: {
      retention: {
        ...plan.retention,
        earlyAfterMs: votesMs,
        submissionsMs: 2 * recordsMs,
        voteHistoryMs: 2 * recordsMs,
        // Archived and not deleted, so that every accepted vote can be found at the end.
        voteHistory: "archive",
      },
    },
  };
  const scene = new Scene(context, ...(await Scene.prepare(context, options)), options);
  const offers = new Offers(scene);
  const { logs } = scene.cluster.places;
  const order =
    logs === null ? new EtcdSoak(scene, offers, recordsMs) : new LogSoak(scene, offers, logs);
  const { servers, nodes } = scene.cluster;
  const rate = plan.rate || (await shareOfCapacity(scene, SHARE[servers.order], RATE_MAX));
  await attempt(scene, "the soak under watches", async () => {
    const [, payments] = await underWatches({ context, anvil: servers.anvil, nodes }, () =>
      new SoakRun(scene, { ...plan, rate }, offers, order).play(),
    );
    scene.figures["payments and holds of the guard"] = payments;
  });
  const { problems, notRun, figures, recovery } = scene;
  return { problems, notRun, detail: { ...figures, "after, ms": recovery } };
}
