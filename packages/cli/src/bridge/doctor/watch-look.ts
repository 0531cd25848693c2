import type { Check } from "@quorate/api";
import type { Environment } from "@quorate/bridge/deposits";
import {
  composeWatch,
  delayProblem,
  judgeStartBlock,
  obstacleToPause,
  openGuardian,
  readOwnGuard,
  type WatchConnections,
} from "@quorate/bridge/observer";
import { hostOf } from "@quorate/core";
import { AgreedChain, LogProbe, outlastingLag } from "@quorate/evm";
import type { ObserverSettings, WatchSettings } from "@quorate/platform/settings";
import { check, type DoctorCheck, probe, verdicts } from "../../doctor/check.ts";
import { checkHeads } from "../../doctor/rpc/heads.ts";
import { checkApprovals, type Threshold } from "./approval-checks.ts";
import { checkGuardBalance } from "./guard-balance.ts";

/**
 * Checks that a route's watch would detect a theft and could pause the guard. Sends no transaction.
 */
export async function lookAtWatch(
  settings: ObserverSettings,
  environment: Environment,
  threshold: Threshold = null,
): Promise<readonly DoctorCheck[]> {
  const { watch, destination } = settings;
  if (watch === undefined) return [];
  const composed = await probe(async () =>
    composeWatch(
      { ...settings, watch },
      openGuardian(watch, destination, environment),
      outlastingLag(environment),
    ),
  );
  if (!composed.ok) return [check("watch", "fail", composed.problem)];
  const connections = composed.value;
  const looks = await Promise.all([
    ...watch.rpcUrls.map((url, place) => checkEndpoint(url, place, watch, connections)),
    checkHeads("watch", { ...watch, chainId: destination.chainId }, environment.clock),
  ]);
  const endpoints = looks.flat();
  const { ok, warn, fail } = verdicts("watch guard");
  const guard = await probe(async (signal) => ({
    ...(await readOwnGuard(connections, signal)),
    look: await connections.guard.look(signal),
  }));
  if (!guard.ok) return [...endpoints, fail(guard.problem)];
  const { firstSourceBlock, look } = guard.value;
  const detail = `it pays from source block ${firstSourceBlock} on`;
  const chain = new AgreedChain(
    { ...watch, chainId: destination.chainId },
    connections,
    watch.quorum ?? "majority",
  );
  return [
    ...endpoints,
    look.isPaused ? warn("it is paused", "see `quorate guard status`") : ok(detail),
    await checkGuardian(connections),
    ...(await checkApprovals({ ...settings, watch }, connections, threshold)),
    ...(await checkStartBlock(watch, connections)),
    ...(await checkDelay(look.delayMs, watch, connections)),
    ...(watch.mints === true ? [] : await checkGuardBalance(chain, destination.consumer)),
  ];
}

/**
 * Only a running watch knows whether it is healthy, and which payments it has found to be forged.
 * @param checks the checks in the observer's `/ready` response
 */
export function checkRunningWatches(checks: readonly Check[]): readonly DoctorCheck[] {
  return checks.flatMap(({ name, ok: isOk, detail }) => {
    const { ok, warn, fail } = verdicts(name);
    if (name.endsWith("watch refuted") && !isOk)
      return fail(detail, "treat it as a theft, and see `quorate guard check`");
    if (name.endsWith("watch approvals") && !isOk) return warn(detail);
    if (!name.endsWith("watch counts")) return [];
    return isOk ? ok("yes") : warn(`no, so it may not stop a theft: ${detail}`);
  });
}

async function checkEndpoint(
  url: string,
  place: number,
  { startBlock, timeoutMs }: WatchSettings,
  { destination, route, clock }: WatchConnections,
): Promise<DoctorCheck> {
  const { ok, fail } = verdicts(`watch ${hostOf(url)}`);
  const newest = await probe(async (signal) => {
    const logs = new LogProbe({ url, timeoutMs }, outlastingLag({ clock }), { signal });
    await destination.source.panel.endpoints[place]?.verify({ signal });
    const block = await logs.newestBlock();
    if (block < startBlock)
      throw new Error(`the endpoint's newest block ${block} is before watch.startBlock`);
    await logs.readBlock(route.consumer, BigInt(startBlock));
    return block;
  });
  if (!newest.ok) return fail(newest.problem, "check watch.rpcUrls and watch.startBlock");
  return ok(`its newest block is ${newest.value}, and it serves block ${startBlock}`);
}

async function checkGuardian({ guard, guardian }: WatchConnections): Promise<DoctorCheck> {
  const { ok, fail, skip } = verdicts("watch guardian");
  const obstacle = await probe(async (signal) =>
    obstacleToPause(guardian, await guard.look(signal), signal),
  );
  if (!obstacle.ok) return skip(obstacle.problem);
  if (obstacle.value !== null) return fail(obstacle.value);
  return ok(`${guardian.address} is armed, and can pay for a pause`);
}

/**
 * Warns if `watch.startBlock` is after the guard's deployment. Empty if the watch starts early
 * enough.
 */
async function checkStartBlock(
  { startBlock }: WatchSettings,
  connections: WatchConnections,
): Promise<readonly DoctorCheck[]> {
  const { warn, skip } = verdicts("watch start block");
  const verdict = await probe((signal) => judgeStartBlock(startBlock, connections, signal));
  if (!verdict.ok) return [skip(verdict.problem)];
  return verdict.value.problem === null ? [] : [warn(verdict.value.problem)];
}

/**
 * Warns if the guard's delay is too short. Silent endpoints are ignored, because other checks
 * report them.
 */
async function checkDelay(
  delayMs: number,
  { rpcUrls, timeoutMs, marginMs }: WatchSettings,
  { source: { source }, clock }: WatchConnections,
): Promise<readonly DoctorCheck[]> {
  const finality = probe(async (signal) => {
    const final = Math.max(1, await source.finalBlock(signal));
    const spans = source.endpointsAt(final, "prompt").map(async (endpoint) => {
      const newest = await endpoint.block("latest", { signal });
      const { timestampSeconds } = await endpoint.block(final, { signal });
      return 1_000 * Number(newest.timestampSeconds - timestampSeconds);
    });
    return await Promise.any(spans);
  });
  const rollup = probe((signal) =>
    Promise.any(
      rpcUrls.map(async (url) => {
        const chain = new LogProbe({ url, timeoutMs }, { clock }, { signal });
        if (await chain.isArbitrum()) return "Arbitrum" as const;
        return (await chain.isOpStack()) ? ("OP Stack" as const) : null;
      }),
    ),
  );
  const [span, kind] = await Promise.all([finality, rollup]);
  const finalityMs = span.ok ? Math.max(0, span.value) : 0;
  const problem = delayProblem({
    delayMs,
    marginMs,
    finalityMs,
    rollup: kind.ok ? kind.value : null,
  });
  if (problem === null) return [];
  return [
    check("watch delay", "warn", problem, "have the owner raise it: `quorate guard set-delay`"),
  ];
}
