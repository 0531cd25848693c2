import { waitUntil } from "@quorate/dev/servers";
import type { Scene } from "../scene.ts";
import { quantile } from "./quantile.ts";

const BURST_IDS = { first: 8, max: 512 };
/** A burst that takes so long is large enough, and far from any deadline. */
const BURST_MS = 2_000;
const SAMPLES = 3;
const WAIT = { timeoutMs: 300_000, pollMs: 10 };

/**
 * The ids a second that can be recorded in bursts. The bursts double until one takes long enough,
 * so no machine is overloaded. @param timeBurst offers so many ids at once, and returns the ms until all are recorded
 */
export async function capacityOf(timeBurst: (ids: number) => Promise<number>): Promise<number> {
  // The first one also waits for V8's compilers.
  let ids = BURST_IDS.first;
  await timeBurst(ids);
  while (ids < BURST_IDS.max && (await timeBurst(ids)) < BURST_MS) ids *= 2;
  const rates: number[] = [];
  while (rates.length < SAMPLES) rates.push((1_000 * ids) / (await timeBurst(ids)));
  return quantile(rates, 0.5);
}

/**
 * A share of what the cluster's nodes record a second, measured now. The checker knows the ids of the
 * measurement, and all of them have ended when this resolves. @param rateMax in ids a second
 */
export async function shareOfCapacity(scene: Scene, share: number, rateMax: number) {
  const wait = { ...WAIT, signal: scene.context.signal };
  const load = scene.putLoad({ rate: 0 });
  load.start();
  const capacity = await capacityOf(async (ids) => {
    const sinceMs = performance.now();
    for (let i = 0; i < ids; i++) load.offer(`capacity-${load.offered.length}`);
    await waitUntil(() => load.unanswered === 0, { ...wait, what: `the votes on ${ids} ids` });
    return performance.now() - sinceMs;
  });
  const { courses } = scene.progress;
  await waitUntil(() => load.offered.every(({ txId }) => courses.get(txId)?.confirmed), {
    ...wait,
    pollMs: 250,
    what: "the measurement's ids on the chain",
  });
  await load.stop();
  const rate = Math.min(rateMax, Number((share * capacity).toPrecision(2)));
  scene.figures["ids a second"] = { capacity: Math.round(capacity), offered: rate };
  scene.say(`the nodes record ${Math.round(capacity)} ids a second, so the load is ${rate}`);
  return rate;
}
