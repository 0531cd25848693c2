import { ApiError } from "@quorate/api";
import { attemptIdOf, FIRST_ATTEMPT, logKeyOf } from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import { type BridgeStage, setBridgeStage } from "../lib/bridge/bridge-stage.ts";
import type { ObserverProcess } from "../lib/bridge/observer-process.ts";
import { presentRecorded, settle } from "../lib/bridge/settle.ts";
import type { Scenario } from "../lib/scenario.ts";

const DEPOSITS = 1_000;
const DEPOSITS_SHORT = 40;

export const scenario: Scenario = {
  name: "bridge",
  summary:
    "each deposit is paid once and no watch pauses, despite a reorg, killed and lagging observers, a lost cursor and a wrong endpoint",
  short: true,
  settings: { deposits: DEPOSITS },
  minutesMax: 20,
  play: async (context) => {
    const deposits = context.short ? DEPOSITS_SHORT : (context.settings["deposits"] ?? DEPOSITS);
    const stage = await setBridgeStage(context, deposits);
    const { source, observers, cluster } = stage;
    const share = Math.floor(deposits / 5);
    const forgetful = observers[2];
    assert(forgetful !== undefined, "there are five observers");

    await reorg(stage);
    await source.deposit(share);
    await killWhileVoting(stage, share);
    const aborted = await lagPastDeadline(stage, share);
    await presentRecorded(stage);
    context.say(`the ${forgetful.name} loses its cursor`);
    await forgetful.restart({ loseState: true });
    await source.deposit(deposits - source.owed.size);
    await awaitAllConfirmed(stage, forgetful);
    if (!context.short && cluster.servers.order === "etcd") {
      await awaitArchived(stage, [aborted, await firstAttemptOf(stage, 0)]);
      context.say("it loses its cursor again");
      await forgetful.restart({ loseState: true });
      await awaitAllConfirmed(stage, forgetful);
    }
    context.say("paying");
    return await settle(stage);
  },
};

async function reorg({ source, providers, until }: BridgeStage): Promise<void> {
  await source.reorg(async () => {
    // The second poll begins after the observer has acted on the first. Its watch polls as often.
    const marks = providers.map(({ polls }) => ({ polls, least: polls() + 4 }));
    await until("each observer to see the blocks that a reorg removes", () =>
      marks.every(({ polls, least }) => polls() >= least),
    );
  });
}

async function killWhileVoting(stage: BridgeStage, count: number): Promise<void> {
  const { source, node, observers, until } = stage;
  await source.deposit(count);
  const txId = await firstAttemptOf(stage, -count);
  await until("votes, to kill two observers", async () => (await node.transaction(txId)) !== null);
  await Promise.all(observers.slice(0, 2).map((observer) => observer.restart()));
}

/** @returns an id that the lag has aborted */
async function lagPastDeadline(stage: BridgeStage, count: number): Promise<string> {
  const { source, node, observers, until } = stage;
  const lagging = observers.slice(-2);
  // So the watches meet payments while they are frozen, killed and without their files.
  await until("a first record", async () => (await presentRecorded(stage)).size > 0);
  for (const observer of lagging) await observer.process().pause();
  await source.deposit(count);
  const txId = await firstAttemptOf(stage, -1);
  await until("a final abort, while two observers are frozen", async () => {
    const view = await node.transaction(txId);
    return view?.status === "ABORTED_BYZANTINE" && view.final;
  });
  for (const observer of lagging) await observer.process().resume();
  return txId;
}

/** @param fresh an observer whose process has read the whole chain */
async function awaitAllConfirmed(
  { source, observers, until }: BridgeStage,
  fresh: ObserverProcess,
): Promise<void> {
  const total = source.owed.size;
  await until(
    `${total} confirmed deposits`,
    async () => (await fresh.metric("events_total", { step: "confirmed" })) >= total,
  );
  await until("all observers to close their events", async () => {
    const open = await Promise.all(observers.map((observer) => observer.metric("open_events")));
    return open.every((count) => count === 0);
  });
}

async function awaitArchived(
  { node, until }: BridgeStage,
  txIds: readonly string[],
): Promise<void> {
  await until("old ids to leave etcd", async () => {
    const answers = await Promise.all(
      txIds.map((txId) => node.transaction(txId).catch((error: unknown) => error)),
    );
    return answers.every((answer) => answer instanceof ApiError && answer.code === "TX_ARCHIVED");
  });
}

/** @param at a deposit's place, from the end if negative */
async function firstAttemptOf({ bridge }: BridgeStage, at: number): Promise<string> {
  const log = (await bridge.deposits()).at(at);
  assert(log !== undefined, "the deposit is in a block");
  return attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
}
