import { fork } from "node:child_process";
import { once } from "node:events";
import { cleanEnvironment } from "@quorate/dev/cluster";
import { metricOf } from "../cluster/metrics.ts";
import { shareOfCapacity } from "../load/capacity.ts";
import { sampleYardstick } from "../machine.ts";
import type { Commands, VoteFlood } from "./flooder.ts";
import type { Identity } from "./identity.ts";
import type { Stage } from "./stage.ts";

const FLOOD_SECONDS = 6;
/** Transactions a second that honest trustees vote on: about 25 frames a second from each, the normal rate. */
const HONEST_PER_SECOND = 25;
/** Where that rate is more than this share of the capacity, honest load and flood shrink alike. */
const HONEST_SHARE = 0.1;
const SHARE_MIN = 0.8;
/** How long after the last vote a transaction may still be decided to count. */
const GRACE_MS = 1_000;
/** The client of a besieged node pauses so long before each round of votes. */
const ROUND_PAUSE_MS = 1_000;
/** Of the rounds that it makes in calm, it must make this share under siege. */
const ROUNDS_SHARE_MIN = 0.5;
/** A besieged node's share of a core, with its honest work. It grows where a verification takes longer than this. */
const CPU_MAX = { cores: 0.5, verifyMicros: 260 };

/** Starts `flooder.ts`. @returns a function that has it carry out one command at a time */
function startFlooder({ context }: Stage) {
  const child = fork(new URL("./flooder.ts", import.meta.url), {
    execArgv: ["--conditions=@quorate/source"],
    env: cleanEnvironment(),
    serialization: "advanced",
  });
  context.atEnd(async () => child.kill("SIGKILL"));
  const ended = once(child, "exit").then(() => []);
  return async <Name extends keyof Commands>(name: Name, ...input: Parameters<Commands[Name]>) => {
    child.send([name, ...input]);
    const [reply] = await Promise.race([once(child, "message"), ended]);
    if (reply === undefined) throw new Error(`the flooder ended during ${name}`);
    return reply[0] as Awaited<ReturnType<Commands[Name]>>;
  };
}

/** Sets keys on `trustee-1`, whose vote each transaction needs, and checks that it goes on voting. */
export async function besiege(stage: Stage, identities: readonly Identity[], seconds: number) {
  const victim = stage.node("trustee-1");
  const cpuSeconds = () => metricOf(victim, "process_cpu_seconds_total");
  const timeRound = async (): Promise<number> => {
    const sinceMs = performance.now();
    await stage.round();
    return Math.round(performance.now() - sinceMs);
  };
  await stage.round();
  const calmMs = Math.max(await timeRound(), await timeRound());
  const [cpuBefore, startedMs] = [await cpuSeconds(), performance.now()];
  const endYardstick = sampleYardstick();
  const keys = identities.map(({ name, seed }) => ({ name, seed }));
  const plan = { keys, address: victim.address, topic: stage.topic, seconds };
  const siege = startFlooder(stage)("siege", plan);
  const roundsMs: number[] = [];
  while ((await Promise.race([siege, stage.rest(ROUND_PAUSE_MS)])) === undefined)
    roundsMs.push(await timeRound());
  const tookMs = performance.now() - startedMs;
  const cores = (1_000 * ((await cpuSeconds()) - cpuBefore)) / tookMs;
  const coresMax = CPU_MAX.cores * Math.max(1, endYardstick() / CPU_MAX.verifyMicros);
  const share = roundsMs.length / (tookMs / (ROUND_PAUSE_MS + calmMs));
  const slowestMs = Math.max(...roundsMs);
  stage.figures["siege"] = { ...(await siege), calmMs, slowestMs, cores: cores.toFixed(2) };
  stage.expect(share >= ROUNDS_SHARE_MIN, `honest votes fell to ${share.toFixed(2)} of their pace`);
  stage.expect(cores < coresMax, `${victim.name} took ${cores.toFixed(2)} of a core`);
  return await siege;
}

/**
 * Measures honest throughput without and with a flood, one right after the other, and checks
 * the share that is left. Transactions come at a normal rate whether or not earlier ones are decided.
 */
export async function honestShareUnder(
  stage: Stage,
  kind: VoteFlood["kind"],
  perSecondMax: number,
) {
  const { topic, epoch, addresses, figures, charter } = stage;
  const { name, seed, peerId } = stage.key();
  const rate = await shareOfCapacity(stage, HONEST_SHARE, HONEST_PER_SECOND);
  const perSecond = (perSecondMax * rate) / HONEST_PER_SECOND;
  const flooder = startFlooder(stage);
  const plan = { kind, perSecond, seconds: FLOOD_SECONDS, key: { name, seed } };
  await flooder("arm", { ...plan, topic, addresses, charter, epoch });
  await offer(stage, "warm", rate, 2);
  const without = await offer(stage, "calm", rate, FLOOD_SECONDS);
  figures["event loop held up while calm, ms"] = await worstLagMs(stage);
  const [{ sent, refused, rejoined, seconds }, under] = await Promise.all([
    flooder("fire"),
    offer(stage, "flood", rate, FLOOD_SECONDS),
  ]);
  figures["event loop held up under flood, ms"] = await worstLagMs(stage);
  figures["flood"] = { perSecond: Math.round(sent / seconds), notTaken: refused, rejoined };
  const share = `${(under / without).toFixed(2)} (${without.toFixed(2)} to ${under.toFixed(2)} decided a second)`;
  figures["honest share"] = share;
  stage.expect(
    seconds < FLOOD_SECONDS / 0.8,
    `the attacker itself made only ${Math.round((sent + refused) / seconds)} messages a second`,
  );
  stage.expect(without > 0 && under / without > SHARE_MIN, `honest throughput fell to ${share}`);
  // At most the flooder loses its place.
  if (stage.progress.bans.has(peerId)) stage.guilty.add(name);
}

/** The longest that an honest node's event loop was held up since this was last asked. */
async function worstLagMs({ honest }: Stage): Promise<number> {
  const lags = honest.map((node) => metricOf(node, "nodejs_eventloop_lag_max_seconds"));
  return Math.round(Math.max(...(await Promise.all(lags))) * 1_000);
}

/** Transactions decided a second, of those that were offered in this time. */
async function offer(stage: Stage, prefix: string, rate: number, seconds: number): Promise<number> {
  const load = stage.putLoad({ rate, prefix });
  load.start();
  await stage.rest(seconds * 1_000);
  load.endOffers();
  await stage.rest(GRACE_MS);
  const decided = [...stage.progress.courses].filter(
    ([txId, course]) => txId.startsWith(`${prefix}-`) && course.decided !== undefined,
  );
  return decided.length / seconds;
}
