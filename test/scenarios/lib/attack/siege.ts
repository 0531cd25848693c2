import { bytesToHex } from "@quorate/core";
import type { Defence } from "../cluster/defence.ts";
import { metricOf } from "../cluster/metrics.ts";
import type { AttackerAnswers } from "./attacker-protocol.ts";
import type { Identity } from "./identity.ts";
import type { Stage } from "./stage.ts";

/** A tenth of the default deadline. */
const ROUND_MS_MAX = 3_000;
/** The victim's share of a core, with its honest work. */
const CORES_MAX = 0.5;

export const BACKPRESSURE: Defence = {
  rule: "a stream is paused while its reader waits",
  module: "network-libp2p/src/streams.ts",
  text: "stream.pause();",
  instead: ";",
};

/** Sets identities on `trustee-1`, whose vote each transaction needs, and checks that it goes on voting in time. */
export async function besiege(
  stage: Stage,
  identities: readonly Identity[],
  { seconds }: { readonly seconds: number },
): Promise<AttackerAnswers["siege"]> {
  const victim = stage.node("trustee-1");
  const cpuSeconds = () => metricOf(victim, "process_cpu_seconds_total");
  await stage.round();
  const [cpuBefore, startedMs] = [await cpuSeconds(), performance.now()];
  const siege = stage.attacker.call("siege", {
    seedsHex: identities.map(({ seed }) => bytesToHex(seed)),
    address: victim.address,
    topic: stage.topic,
    seconds,
  });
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
