import { fork } from "node:child_process";
import { once } from "node:events";
import { cleanEnvironment } from "@quorate/localcluster";
import { metricOf } from "../cluster/metrics.ts";
import { NotRunError } from "../scenario.ts";
import type { Commands, VoteFlood } from "./flooder.ts";
import type { Identity } from "./identity.ts";
import type { Stage } from "./stage.ts";

const FLOOD_SECONDS = 6;
/** Transactions a second that honest trustees vote on: about 25 frames a second from each, the normal rate. */
const HONEST_PER_SECOND = 25;
const SHARE_MIN = 0.8;
/** How long after the last vote a transaction may still be decided to count. */
const GRACE_MS = 1_000;
/** A tenth of the default deadline. */
const ROUND_MS_MAX = 3_000;
/** A besieged node's share of a core, with its honest work. */
const CORES_MAX = 0.5;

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

/** Sets keys on `trustee-1`, whose vote each transaction needs, and checks that it goes on voting in time. */
export async function besiege(stage: Stage, identities: readonly Identity[], seconds: number) {
  const victim = stage.node("trustee-1");
  const cpuSeconds = () => metricOf(victim, "process_cpu_seconds_total");
  await stage.round();
  const [cpuBefore, startedMs] = [await cpuSeconds(), performance.now()];
  const keys = identities.map(({ name, seed }) => ({ name, seed }));
  const plan = { keys, address: victim.address, topic: stage.topic, seconds };
  const siege = startFlooder(stage)("siege", plan);
  let slowestMs = 0;
  while ((await Promise.race([siege, stage.rest(1_000)])) === undefined) {
    const sinceMs = performance.now();
    await stage.round();
    slowestMs = Math.max(slowestMs, Math.round(performance.now() - sinceMs));
  }
  const cores = (1_000 * ((await cpuSeconds()) - cpuBefore)) / (performance.now() - startedMs);
  stage.figures["siege"] = { ...(await siege), slowestMs, cores: cores.toFixed(2) };
  stage.expect(slowestMs < ROUND_MS_MAX, `honest votes took ${slowestMs} ms`);
  stage.expect(cores < CORES_MAX, `${victim.name} took ${cores.toFixed(2)} of a core`);
  return await siege;
}

/**
 * Measures honest throughput without and with a flood, one right after the other, and checks
 * the share that is left. Transactions come at a normal rate whether or not earlier ones are decided.
 */
export async function honestShareUnder(stage: Stage, kind: VoteFlood["kind"], perSecond: number) {
  const { topic, epoch, addresses, figures, charter } = stage;
  const { name, seed, peerId } = stage.key();
  const flooder = startFlooder(stage);
  const plan = { kind, perSecond, seconds: FLOOD_SECONDS, key: { name, seed } };
  await flooder("arm", { ...plan, topic, addresses, charter, epoch });
  await offer(stage, "warm", 2);
  const without = await offer(stage, "calm", FLOOD_SECONDS);
  if (without < SHARE_MIN * HONEST_PER_SECOND)
    throw new NotRunError(
      `this machine decides only ${without.toFixed(2)} of ${HONEST_PER_SECOND} transactions a second without any flood`,
    );
  figures["event loop held up while calm, ms"] = await worstLagMs(stage);
  const [{ sent, refused, rejoined, seconds }, under] = await Promise.all([
    flooder("fire"),
    offer(stage, "flood", FLOOD_SECONDS),
  ]);
  figures["event loop held up under flood, ms"] = await worstLagMs(stage);
  figures["flood"] = { perSecond: Math.round(sent / seconds), notTaken: refused, rejoined };
  const share = `${(under / without).toFixed(2)} (${without.toFixed(2)} to ${under.toFixed(2)} decided a second)`;
  figures["honest share"] = share;
  stage.expect(
    seconds < FLOOD_SECONDS / 0.8,
    `the attacker itself made only ${Math.round((sent + refused) / seconds)} messages a second`,
  );
  stage.expect(under / without > SHARE_MIN, `honest throughput fell to ${share}`);
  // At most the flooder loses its place.
  if (stage.progress.bans.has(peerId)) stage.guilty.add(name);
}

/** The longest that an honest node's event loop was held up since this was last asked. */
async function worstLagMs({ honest }: Stage): Promise<number> {
  const lags = honest.map((node) => metricOf(node, "nodejs_eventloop_lag_max_seconds"));
  return Math.round(Math.max(...(await Promise.all(lags))) * 1_000);
}

/** Transactions decided a second, of those that were offered in this time. */
async function offer(stage: Stage, prefix: string, seconds: number): Promise<number> {
  const load = stage.putLoad({ rate: HONEST_PER_SECOND, prefix });
  load.start();
  await stage.rest(seconds * 1_000);
  load.endOffers();
  await stage.rest(GRACE_MS);
  const decided = [...stage.progress.courses].filter(
    ([txId, course]) => txId.startsWith(`${prefix}-`) && course.decided !== undefined,
  );
  return decided.length / seconds;
}
