import { join } from "node:path";
import type { LocalNode } from "@quorate/dev/cluster";
import { preloading } from "../lib/cluster/cluster.ts";
import { metricOf } from "../lib/cluster/metrics.ts";
import type { Scene } from "../lib/scene.ts";
import { chaos } from "../lib/under-load.ts";

const TOLERATED_MS = 5_000;
const REFUSED_MS = 60_000;
const LATE_MS = 3_000;
const SLOW_TRANSACTIONS = 6;
const CLOCK_MARGIN_MS = 1_100;
const PRELOAD = join(import.meta.dirname, "..", "lib", "cluster", "preload-clock.ts");

const skewedBy = (offsetMs: number) =>
  preloading(PRELOAD, { CHAOS_CLOCK_OFFSET_MS: String(offsetMs) });

export const scenario = chaos({
  name: "clock-skew",
  summary:
    "two clocks are 5 s off: every vote counts; 60 s off: their gossip is refused as stale, and their votes count through etcd",
  act: async (scene) => {
    const off = [scene.node("trustee-4"), scene.node("trustee-5")];
    await restart(off, TOLERATED_MS);
    await tolerated(scene);
    await restart(off, REFUSED_MS);
    await refused(scene);
    await restart(off, 0);
    const healedMs = performance.now();
    await scene.watch(1_000);
    await scene.recovered("clocks set", healedMs);
  },
});

/** The first one runs ahead by so much, the second one behind. */
async function restart([ahead, behind]: readonly LocalNode[], offMs: number): Promise<void> {
  const again = async (node: LocalNode | undefined, offsetMs: number): Promise<void> => {
    await node?.stop();
    await node?.start({ env: skewedBy(offsetMs) });
  };
  await Promise.all([again(ahead, offMs), again(behind, -offMs)]);
}

const stale = (nodes: readonly LocalNode[]): Promise<number> =>
  metricOf(nodes, "votes_rejected_total", { reason: "stale" });

async function tolerated(scene: Scene): Promise<void> {
  await slowTransactions(scene, "skew5");
  const sinceMs = performance.now();
  await scene.rest(4_000);
  const untilMs = performance.now() - 1_000;
  await scene.decidesAfter(sinceMs, "at 5 s");
  await scene.allVote(scene.honest, { untilMs }, "at 5 s");
  const refusals = await stale(scene.honest);
  scene.expect(refusals === 0, `${refusals} votes were refused as stale at 5 s`);
  await clocksReported(scene, TOLERATED_MS);
}

async function refused(scene: Scene): Promise<void> {
  const sinceMs = performance.now();
  await slowTransactions(scene, "skew60");
  await scene.watch(3_000);
  const refusals = await stale(scene.honest.slice(0, 3));
  const decided = scene.countBetween("decided", sinceMs);
  scene.figures["at 60 s"] = { decided, refusedAsStale: refusals };
  scene.expect(refusals > 0, "no vote was refused as stale at 60 s");
  scene.expect(decided > 0, "the others decide nothing at 60 s");
  // Three votes are needed, and two of these come from the wrong clocks.
  await scene.vote("skew60-needed", scene.honest.slice(2));
  await scene.reached("skew60-needed", "confirmed");
  await scene.vote("skew60-needed");
  await scene.allVote(scene.honest, { untilMs: performance.now() }, "at 60 s");
  await clocksReported(scene, REFUSED_MS);
}

/**
 * Transactions on which trustees vote one after another, those with the wrong clocks first: whoever opens a transaction
 * sets its deadline, and whoever thinks it has passed may have it judged. None of that may end one early.
 */
async function slowTransactions(scene: Scene, name: string): Promise<void> {
  const openers = ["trustee-4", "trustee-5", "trustee-1"];
  const slow = Array.from({ length: SLOW_TRANSACTIONS }, (_, i) =>
    scene.load.offer(`${name}-${i}`, openers.slice(i % 3, (i % 3) + 1)),
  );
  await scene.watch(LATE_MS);
  const everybody = scene.honest.map((node) => node.name);
  for (const tx of slow) scene.load.cast(tx, everybody);
  for (const { txId } of slow) await scene.reached(txId);
}

/** A node with the right time shows how far off the others are. */
async function clocksReported(scene: Scene, offMs: number): Promise<void> {
  const [observer] = scene.honest;
  for (const [node, expectedMs] of [
    ["trustee-4", -offMs],
    ["trustee-5", offMs],
  ] as const)
    await scene.comes(async () => {
      const seconds = await metricOf(observer ?? [], "trustee_clock_offset_seconds", { node });
      return Math.abs(seconds * 1_000 - expectedMs) < CLOCK_MARGIN_MS;
    }, `trustee-1 to say that the clock of ${node} is ${expectedMs} ms off`);
}
