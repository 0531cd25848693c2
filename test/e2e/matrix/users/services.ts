import { runObserver } from "@quorate/bridge/observer";
import { runRelay } from "@quorate/bridge/relay";
import { observerSchema, relaySchema } from "@quorate/platform/settings";
import { toEventSelector } from "viem";
import { expect } from "vitest";
import { payableLogs } from "../../../../packages/bridge/src/consumer/kit.ts";
import { ScriptedNode } from "../../../../packages/bridge/src/observer/testing/scripted-node.ts";
import { CLUSTER, resultOf } from "../chain/bridge.ts";
import type { Stage } from "../stage.ts";
import { observerConfig, relayConfig, startService, watchConfig } from "./programs.ts";

/** Time for a mistake to show, after the work is done. */
const AFTERWARDS_MS = 15_000;

/** What a node reads at the stage's guard. */
const lookAtGuard = ({ route, recorder, sourceSettings }: Stage): ScriptedNode["consumer"] => ({
  chainId: route.destinationChainId,
  found: "views",
  views: {
    recorder,
    clusterId: CLUSTER.set.clusterId,
    sourceChainId: String(route.sourceChainId),
    source: route.source,
  },
  guard: { firstSourceBlock: "0", sourceEvent: toEventSelector(sourceSettings.event) },
});

/** Votes once on each deposit, old or new, with its hash. */
export async function observer(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: false });
  stage.open();
  const node = new ScriptedNode();
  node.consumer = lookAtGuard(stage);
  const running = await startService(
    stage,
    runObserver,
    observerSchema,
    observerConfig(stage, node),
  );
  const hasVoted = () => node.votes.length >= stage.deposits.length;
  await running.expectSoon("votes on the old deposits", hasVoted);
  stage.deposit(1);
  await running.expectSoon("a vote on a new deposit", hasVoted);
  await running.expectToName(stage.source.stalledHosts);
  const cast = node.votes.map(({ txId, value }) => `${txId} ${BigInt(value)}`);
  const due = stage.deposits.map((log) => Object.values(resultOf(stage.route, log)).join(" "));
  expect(cast.sort()).toEqual(due.sort());
}

/** Pays each recorded deposit, old or new, with one transaction. */
export async function relay(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: false });
  stage.open();
  const { source, destination, deposits } = stage;
  const running = await startService(stage, runRelay, relaySchema, relayConfig(stage));
  const arePaid = () => deposits.every(({ to, wei }) => destination.node.balanceOf(to) === wei);
  await running.expectSoon("payments of the old deposits", arePaid);
  stage.record(stage.deposit(1));
  await running.expectSoon("the payment of a new deposit", arePaid);
  await stage.world.pass(AFTERWARDS_MS);
  await running.expectToName([...source.stalledHosts, ...destination.stalledHosts]);
  expect(destination.paidFor).toHaveLength(deposits.length);
}

/** Leaves true payments alone, and pauses the guard after a forged one. */
export async function watch(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: true });
  const [unpaid] = stage.deposit(1);
  stage.open();
  const { source, destination } = stage;
  const running = await startService(stage, runObserver, observerSchema, watchConfig(stage));
  await stage.world.pass(AFTERWARDS_MS);
  await running.expectToName([...source.stalledHosts, ...destination.stalledHosts]);
  expect(stage.isPaused, "paused without a theft").toBe(false);
  stage.forge(unpaid!, 500n);
  await running.expectSoon("the pause", () => stage.isPaused);
  expect(destination.paidFor).toHaveLength(1);
}

/** Yields each recorded deposit that is not paid, and no other log. */
export async function payable(stage: Stage): Promise<void> {
  stage.playPast({ arePaid: false });
  const [paid, ...open] = stage.deposits;
  stage.present([paid!]);
  stage.open();
  const { finality, route, sourceSettings } = stage;
  const stop = new AbortController();
  const yielded = new Set<string>();
  let problem = "";
  const logs = payableLogs({
    route,
    event: sourceSettings.event,
    fromBlock: sourceSettings.startBlock,
    source: { rpc: stage.source.rpcUrls[0]!, finality },
    destination: { rpc: stage.destination.rpcUrls[0]!, finality },
    signal: stop.signal,
    onError: (error) => (problem = String(error)),
  });
  const nameOf = ({ transactionHash, ordinal, data }) => `${transactionHash} ${ordinal} ${data}`;
  const { result, hasEnded } = await stage.world.start(async () => {
    for await (const { log } of logs) yielded.add(nameOf(log));
  });
  await stage.world.until(() => yielded.size >= open.length || hasEnded());
  stop.abort();
  await stage.world.until(hasEnded);
  await result;
  expect([...yielded].sort(), problem).toEqual(open.map(nameOf).sort());
}
