import { DEFAULT_RULES } from "@quorate/core";
import { metricOf } from "../lib/cluster/metrics.ts";
import { quantile } from "../lib/load/quantile.ts";
import { SURGE_VALUE, Surge } from "../lib/load/surge.ts";
import type { Scenario } from "../lib/scenario.ts";
import type { Scene } from "../lib/scene.ts";
import { LOAD, underLoad } from "../lib/under-load.ts";

const SETTINGS = { ...LOAD, times: 10, seconds: 120 };
const WARM_MS = 10_000;
/** The capacity is the median of these, because a machine changes its speed within seconds. */
const SAMPLES = { count: 3, ms: 7_000 };
/** Latency is measured for so long, before and after. */
const CALM_MS = 10_000;
/** Of what it can carry, this share must reach the chain under overload. Refusals and the generator cost CPU too. */
const SHARE_MIN = 0.3;
/** What is still open when the overload ends may be this share of what was decided during it. */
const BACKLOG_SHARE_MAX = 0.25;
/** The submitter works off its queue at its own pace. */
const CHAIN_MS = 300_000;

export const scenario: Scenario = {
  name: "overload",
  summary:
    "ten times the load that the cluster carries, for two minutes: nodes refuse new ids, no vote is lost or late, and latency is normal afterwards",
  short: false,
  settings: SETTINGS,
  minutesMax: 20,
  play: (context) =>
    underLoad(
      context,
      // Tens of thousands of transactions are too many to replay through the model.
      {
        etcdMembers: 1,
        submitters: 1,
        threshold: 4,
        protocol: DEFAULT_RULES,
        stepsDirectory: null,
      },
      overload,
    ),
};

async function overload(scene: Scene): Promise<void> {
  const { times, seconds } = { ...SETTINGS, ...scene.context.settings };
  const surge = new Surge(scene.honest, scene.context.signal);
  const capacity = await measureCapacity(scene, surge);
  scene.say(`the cluster puts ${Math.round(capacity)} results a second on the chain`);
  await allConfirmed(scene, surge, "the measurement on the chain");
  const before = await latencyOfCalm(scene);

  scene.say(`offering ${times} times that for ${seconds} s`);
  const [startMs, offeredBefore] = [performance.now(), surge.offered];
  const [, says] = await Promise.all([
    surge.flood(times * capacity, 1_000 * seconds),
    scene.rest(500 * seconds).then(() => overloadedNodes(scene)),
  ]);
  const endMs = performance.now();
  const perSecond = (count: number): number => Math.round((1_000 * count) / (endMs - startMs));
  const offered = perSecond(surge.offered - offeredBefore);
  const decided = perSecond(scene.countBetween("decided", startMs, endMs));
  const results = perSecond(scene.countBetween("confirmed", startMs, endMs));
  scene.figures["ids a second"] = { capacity: Math.round(capacity), offered, decided, results };
  scene.figures["latency under overload, ms"] = latencyBetween(scene, startMs, endMs);
  scene.expect(offered > 0.9 * times * capacity, `the generator offered only ${offered} a second`);
  scene.expect(results > SHARE_MIN * capacity, `only ${results} reached the chain a second`);
  scene.expect(says > 0, "no node said in /ready that it is overloaded");

  await surge.answered();
  scene.recovery["the last answer"] = Math.round(performance.now() - endMs);
  const during = scene.countBetween("decided", startMs, endMs);
  const isCalm = async () => (await overloadedNodes(scene)) === 0;
  await scene.comes(isCalm, "no node to say that it is overloaded", { sinceMs: endMs });
  const backlog =
    scene.countBetween("decided", endMs) - scene.offeredBetween(endMs, Infinity).length;
  scene.expect(
    backlog <= BACKLOG_SHARE_MAX * during,
    `${backlog} ids were decided after the overload, and only ${during} during it`,
  );
  scene.say(`waiting for the submitter: ${JSON.stringify([scene.figures, scene.problems])}`);
  await allConfirmed(scene, surge, "the overload on the chain");
  const after = await latencyOfCalm(scene);
  scene.figures["latency, ms"] = { before, after };
  for (const at of ["p50", "p90"] as const)
    scene.expect(after[at] <= 2 * before[at] + 250, `${at} is still ${after[at]} ms`);
  scene.figures["votes refused"] = await metricOf(scene.honest, "votes_refused_overload_total");
  scene.figures["commits"] = {
    tried: await metricOf(scene.honest, "commit_batch_transactions_sum"),
    lostRace: await metricOf(scene.honest, "commit_conflicts_total"),
  };
  await conclude(scene, surge);
}

/** Results on the chain a second, in a closed loop. */
async function measureCapacity(scene: Scene, surge: Surge): Promise<number> {
  await surge.saturate(WARM_MS);
  const rates: number[] = [];
  while (rates.length < SAMPLES.count) {
    const startMs = performance.now();
    await surge.saturate(SAMPLES.ms);
    rates.push((1_000 * scene.countBetween("confirmed", startMs)) / (performance.now() - startMs));
  }
  return quantile(rates, 0.5);
}

function allConfirmed(scene: Scene, { taken }: Surge, what: string): Promise<void> {
  const hasEnded = (txId: string): boolean => {
    const { confirmed, aborted } = scene.progress.courses.get(txId) ?? {};
    return (confirmed ?? aborted) !== undefined;
  };
  return scene.comes(() => taken.values().every(hasEnded), what, { timeoutMs: CHAIN_MS });
}

async function latencyOfCalm(scene: Scene) {
  const sinceMs = performance.now();
  await scene.rest(CALM_MS);
  const untilMs = performance.now();
  await scene.allVote(scene.honest, { sinceMs, untilMs }, "at the normal load");
  return latencyBetween(scene, sinceMs, untilMs);
}

/** From when a transaction of the normal load was due to its decision, or to now. */
function latencyBetween(scene: Scene, sinceMs: number, untilMs: number) {
  const all = scene.offeredBetween(sinceMs, untilMs).map(({ txId, intendedMs }) => {
    const { decided = performance.now() } = scene.progress.courses.get(txId) ?? {};
    return Math.round(decided - intendedMs);
  });
  return { p50: quantile(all, 0.5), p90: quantile(all, 0.9), max: Math.max(...all) };
}

/** Nodes whose check `load` fails. They must be ready all the same. */
async function overloadedNodes(scene: Scene): Promise<number> {
  const answers = scene.honest.map(async ({ name, url }) => {
    const response = await fetch(`${url}/ready`);
    const { checks } = (await response.json()) as { checks: { name: string; ok: boolean }[] };
    scene.expect(response.ok, `${name} is not ready: ${JSON.stringify(checks)}`);
    return checks.some((check) => check.name === "load" && !check.ok);
  });
  return (await Promise.all(answers)).filter(Boolean).length;
}

/** Hands the surge to the judge, which finds lost votes, aborts and accusations. */
async function conclude(scene: Scene, surge: Surge): Promise<void> {
  const { load, progress } = scene;
  for (const txId of surge.taken) load.offer(txId, [], SURGE_VALUE);
  for (const [place, value] of surge.accepted) load.accepted.set(place, value);
  scene.problems.push(...surge.faults);
  scene.expect(surge.pending === 0, `${surge.pending} votes were answered PENDING`);
  const timedOut = [...surge.taken].filter((txId) => progress.courses.get(txId)?.aborted).length;
  scene.figures["accepted ids that timed out"] = timedOut;
  scene.expect(timedOut === 0, `${timedOut} accepted ids timed out`);
  const isRefused = (txId: string): boolean => txId.startsWith("surge-") && !surge.taken.has(txId);
  const cast = [...progress.courses.keys()].filter(isRefused).length;
  scene.expect(cast === 0, `${cast} ids are open although every vote on them was refused`);
  const records = [...(await scene.under("transactions/")).values()];
  const late = records.filter((json) => JSON.parse(json).absent?.length > 0).length;
  scene.expect(late === 0, `${late} transactions lacked a vote at their deadline`);
}
