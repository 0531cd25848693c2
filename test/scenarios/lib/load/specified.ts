import { availableParallelism, loadavg } from "node:os";
import type { Stage } from "../attack/stage.ts";
import { chunksOf } from "../cluster/trustees.ts";
import { sampleYardstick } from "../machine.ts";
import { onStage } from "../on-stage.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";
import { shareOfCapacity } from "./capacity.ts";
import { judgeCriteria } from "./criteria.ts";
import type { OpenLoad, OpenLoadOptions } from "./open-load.ts";
import { planOf, type SpecifiedLoad } from "./plan.ts";
import { quantile } from "./quantile.ts";
import { probeUptime } from "./uptime.ts";

const WARM_TRANSACTIONS = 5;
/** Before the measurement the rate rises in these steps. */
const WARM_SHARES = [0.4, 0.6, 0.8];
/** Absence of trustees that never vote must not be judged while the run lasts. */
const DEADLINE_MS = 3_600_000;
/** A stall shows in one of so many parts of the run, a slow machine in all. */
const PARTS = 20;
const DAY_MINUTES = 1_440;
const SHORT = { nodes: 4, perSecond: 4, seconds: 4 } as const;

/**
 * A load, made as small as the machine is, and judged by `criteria.ts`.
 * A setting that is 0 is what fits here.
 */
export function specifiedLoad(load: SpecifiedLoad & { name: string; short?: boolean }): Scenario {
  const { name, short = false, nodes, threshold, perSecond, seconds, byzantine } = load;
  const evil = byzantine === 0 ? "" : `, ${byzantine} of them Byzantine`;
  return {
    name,
    summary: `${nodes} nodes (t = ${threshold})${evil}, ${perSecond} transactions a second for ${seconds / 60} minutes, scaled to this machine`,
    short,
    settings: {
      nodes: 0,
      rate: 0,
      minutes: 0,
      seed: 1,
      etcdMembers: 3,
      lingerMs: 100,
      warmSeconds: 45,
      stallSeconds: 0,
    },
    minutesMax: 2 * DAY_MINUTES,
    play: (context) => {
      const wanted = { ...context.settings };
      const plan = planOf(load, {
        ...(wanted["nodes"] && { nodes: wanted["nodes"] }),
        ...(wanted["minutes"] && { seconds: 60 * wanted["minutes"] }),
        ...(context.short && SHORT),
      });
      return play(context, load, plan);
    },
  };
}

/** V8 compiles under the first load, in each node. A full hour would hide that, and a few minutes do not. */
async function warmUp(
  stage: Stage,
  load: Omit<OpenLoadOptions, "ballots" | "prefix">,
  stepMs: number,
) {
  for (const [step, share] of WARM_SHARES.entries()) {
    const warm = stage.putLoad({ ...load, rate: share * load.rate, prefix: `warm${step}` });
    warm.start();
    const isWarm = (): boolean => stage.countBetween("confirmed", 0) >= WARM_TRANSACTIONS;
    await stage.comes(isWarm, "the first transactions, before the load", { timeoutMs: 90_000 });
    await stage.rest(stepMs);
    warm.endOffers();
  }
}

async function play(
  context: ScenarioContext,
  full: SpecifiedLoad,
  plan: ReturnType<typeof planOf>,
) {
  const { seconds, factors } = plan;
  const evil = Array.from({ length: plan.byzantine }, (_, i) => `trustee-${plan.nodes - i}`);
  await context.servers({
    etcdMembers: context.short || context.settings["etcdMembers"] === 1 ? 1 : 3,
  });
  const busy = [loadPerCore()];
  const cluster = {
    trustees: plan.nodes,
    threshold: plan.threshold,
    evil,
    protocol: evil.length > 0 ? { deadlineMs: DEADLINE_MS } : {},
    // It would be work for the machine that the load is measured on.
    stepsDirectory: null,
  };
  const measured = {
    behind: 0,
    abortsMs: [] as number[],
    uptime: { looks: 0, down: 0, probes: 0, failed: 0 },
  };
  let load: OpenLoad | null = null;
  return await onStage(
    context,
    cluster,
    async (stage) => {
      const seed = context.settings["seed"] ?? 1;
      const lingerMs = context.settings["lingerMs"] ?? 0;
      const warmMs = context.short ? 0 : 1_000 * (context.settings["warmSeconds"] ?? 0);
      const wanted = context.short ? SHORT.perSecond : context.settings["rate"];
      const perSecond = wanted || (await shareOfCapacity(stage, full.share, full.perSecond));
      await warmUp(stage, { rate: perSecond, seed, lingerMs }, warmMs / WARM_SHARES.length);
      const endProbe = probeUptime(stage.honest, stage.cluster.submitters, plan.threshold);
      context.say(`offering ${perSecond} transactions a second for ${seconds} s`);
      load = stage.putLoad({ rate: perSecond, prefix: "load", seed, lingerMs });
      const untilMs = performance.now() + 1_000 * seconds;
      const endYardstick = sampleYardstick();
      load.start();
      for (const name of evil) measured.abortsMs.push(await commitCrime(stage, name));
      await stallEtcd(stage, 1_000 * (context.settings["stallSeconds"] ?? 0));
      await stage.rest(untilMs - performance.now());
      load.endOffers();
      const { courses } = stage.progress;
      measured.behind = load.offered.filter(({ txId }) => !courses.get(txId)?.decided).length;
      stage.figures["verification under load, µs"] = endYardstick();
      measured.uptime = await endProbe();
    },
    (stage, report) => {
      const offered = load?.offered ?? [];
      const { courses, bans } = stage.progress;
      const guilty: readonly string[] = evil.map((name) => stage.node(name).peerId);
      const latenciesMs = offered.map(
        ({ txId, intendedMs }) => (courses.get(txId)?.decided ?? Infinity) - intendedMs,
      );
      const criteria = judgeCriteria({
        ...measured,
        latenciesMs,
        planted: evil.length,
        caught: guilty.filter((peerId) => bans.has(peerId)).length,
        honestBanned: [...bans.keys()].filter((peerId) => !guilty.includes(peerId)).length,
        cast: new Map(
          offered.flatMap(({ txId, value }) =>
            stage.honest.map(({ name }) => [`${txId}/${name}`, value] as const),
          ),
        ),
        report,
      });
      for (const { name, passed, measured: found, isShare } of criteria)
        stage.expect(passed || (isShare === true && context.short), `${name}: ${found}`);
      const parts = chunksOf(latenciesMs, Math.ceil(latenciesMs.length / PARTS) || 1);
      stage.figures["p99 as the run went on, ms"] = parts.map((part) =>
        Math.round(quantile(part, 0.99)),
      );
      stage.figures["scaled"] = factors;
      stage.figures["offered"] = offered.length;
      stage.figures["refused"] = load?.refused.length;
      stage.figures["runnable processes a core"] = [...busy, loadPerCore()];
      stage.figures["criteria"] = Object.fromEntries(
        criteria.map(({ name, measured: found }) => [name, found]),
      );
    },
  );
}

/** Shows whether the cluster catches up after a stall. */
async function stallEtcd(stage: Stage, ms: number): Promise<void> {
  if (ms === 0) return;
  const { members } = stage.cluster.servers.etcd;
  await stage.rest(ms);
  await Promise.all(members.map((member) => member.pause()));
  await stage.rest(ms).finally(() => Promise.all(members.map((member) => member.resume())));
}

/** Other work on the machine shows here. Of the last minute. */
const loadPerCore = (): number =>
  Math.round((100 * (loadavg()[0] ?? 0)) / availableParallelism()) / 100;

/**
 * Every other one signs two values, the rest vote against a majority; each once, for it is then out.
 * @returns how long after the vote that completes the crime the transaction was aborted, in ms
 */
async function commitCrime(stage: Stage, name: string): Promise<number> {
  const txId = `crime-of-${name}`;
  const [first, ...others] = stage.honest;
  if (first === undefined) throw new Error("no honest node runs");
  const minority = Number(name.split("-").at(-1)) % 2 === 1;
  stage.mustAbort.add(txId);
  const evil = await stage.join(name);
  // All but one have voted when the offender does, so the id is not lone. Against a dissenter, the
  // last one then completes the majority.
  await stage.vote(txId, others);
  await evil.peer.publish([stage.message(evil.key, "1", txId)]);
  await stage.recorded(txId, name);
  stage.struck();
  const sinceMs = performance.now();
  const rest = minority ? stage.vote(txId, [first]) : null;
  if (rest === null) await evil.peer.publish([stage.message(evil.key, "2", txId)]);
  await stage.reached(txId, "aborted");
  const { aborted = Infinity } = stage.progress.courses.get(txId) ?? {};
  await (rest ?? stage.vote(txId, [first]));
  await stage.caught(evil, minority ? "MINORITY_VOTE" : "DOUBLE_VOTING");
  return Math.round(aborted - sinceMs);
}
