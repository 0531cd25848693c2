import type { GuardEvent } from "@quorate/bridge/chain";
import { assert } from "@quorate/core";
import {
  CONFIRMATIONS,
  FUNDS_WEI,
  type RelayStage,
  setRelayStage,
} from "../lib/bridge/relay-stage.ts";
import { recipientOf } from "../lib/bridge/source-chain.ts";
import type { Scenario, ScenarioOutcome } from "../lib/scenario.ts";

const DEPOSITS = 1_000;
const GWEI = 10n ** 9n;

/** The code of the first recipients. The last burns its gas only where a tip is paid, so its simulation passes. */
const HOSTILE = ["0x60006000fd", "0x5b600056", "0x3a4810600757005b600756"] as const;

export const scenario: Scenario = {
  name: "relays",
  summary:
    "two relays pay each deposit once, despite kills, a fee spike, a reorg, a lost file and hostile recipients",
  short: false,
  settings: { deposits: DEPOSITS },
  minutesMax: 20,
  play: async (context) => {
    const deposits = context.settings["deposits"] ?? DEPOSITS;
    assert(deposits >= 80, "each fault needs more deposits than one relay sends at once");
    const share = Math.floor(deposits / 4);
    // Each deposit is about 10^15 wei, so the guard holds the last tenth.
    const stage = await setRelayStage(context, BigInt(Math.floor(0.9 * deposits)) * 10n ** 15n);
    const { source, destination } = stage;
    for (const [index, code] of HOSTILE.entries())
      await destination.call("anvil_setCode", recipientOf(index + 1), code);

    await source.deposit(HOSTILE.length);
    await killWhileSending(stage, share);
    await spikeFees(stage, share);
    const removed = await reorg(stage, share);
    await loseFile(stage, deposits - 3 * share);
    return await judge(stage, removed);
  },
};

/** Has deposits recorded while the relays are frozen. Then the chain halts, with transactions of both in its pool. */
async function haltWhileSending(stage: RelayStage, count: number): Promise<void> {
  const { source, destination, observers, relays, until } = stage;
  for (const relay of relays) await relay.process().pause();
  await source.deposit(count);
  await until(`${source.owed.size} confirmed records`, () =>
    all(
      observers,
      async ({ metric }) =>
        (await metric("events_total", { step: "confirmed" })) >= source.owed.size,
    ),
  );
  await destination.halt();
  for (const relay of relays) await relay.process().resume();
  await until("transactions of both relays", () =>
    all(relays, async ({ payer }) => (await destination.pooledOf(payer)) > 0),
  );
}

async function killWhileSending(stage: RelayStage, count: number): Promise<void> {
  await haltWhileSending(stage, count);
  await Promise.all(stage.relays.map((relay) => relay.restart()));
  await stage.destination.run();
  await awaitPaid(stage);
}

/** The base fee stays fifty times as high until all are paid, so only replacements are mined. */
async function spikeFees(stage: RelayStage, count: number): Promise<void> {
  const { destination } = stage;
  await haltWhileSending(stage, count);
  destination.baseFeeWei = 50n * GWEI;
  await destination.run();
  await awaitPaid(stage);
  destination.baseFeeWei = GWEI;
}

/** @returns how many payments it has removed */
async function reorg(stage: RelayStage, count: number): Promise<number> {
  const { destination, relays, until } = stage;
  await haltWhileSending(stage, count);
  const before = await paymentsOf(stage);
  const snapshot = await destination.call("evm_snapshot");
  const seen = () =>
    Promise.all(relays.map(({ metric }) => metric("steps_total", { stage: "paid" })));
  const seenBefore = await seen();
  await destination.mine();
  await until("both relays to see payments that a reorg removes", async () =>
    (await seen()).every((now, index) => now > (seenBefore[index] ?? 0)),
  );
  const removed = (await paymentsOf(stage)).length - before.length;
  await destination.call("evm_revert", snapshot);
  // Anvil does not return a removed block's transactions to its pool, so the later nonces wait behind a gap.
  await destination.run();
  await awaitPaid(stage);
  return removed;
}

async function loseFile(stage: RelayStage, count: number): Promise<void> {
  const [first, second] = stage.relays;
  assert(first !== undefined && second !== undefined, "there are two relays");
  await haltWhileSending(stage, count);
  await first.process().pause();
  await second.restart({ loseState: true });
  await stage.destination.run();
  await awaitPaid(stage);
  await first.process().resume();
}

async function awaitPaid({ source, bridge, until }: RelayStage): Promise<void> {
  const owed = [...source.owed.values()].slice(HOSTILE.length);
  const leftWei = owed.reduce((left, wei) => left - wei, FUNDS_WEI);
  await until(
    `${owed.length} payments`,
    async () => (await bridge.balanceWei(bridge.route.consumer)) <= leftWei,
  );
}

async function paymentsOf({ bridge }: RelayStage): Promise<readonly GuardEvent[]> {
  return (await bridge.events()).filter(({ kind }) => kind === "paid");
}

async function judge(stage: RelayStage, removed: number): Promise<ScenarioOutcome> {
  const { bridge, source, cluster, relays, until } = stage;
  const problems: string[] = [];
  const expectEqual = (what: string, found: unknown, expected: unknown): void => {
    if (found !== expected) problems.push(`${what}: ${String(found)}, not ${String(expected)}`);
  };
  await until(`the relays to close all payments, after ${CONFIRMATIONS} confirmations`, () =>
    all(relays, async ({ metric }) => {
      const stuck = ["refused", "parked"].map((one) => metric("open_logs", { stage: one }));
      const [open, refused, parked] = await Promise.all([metric("open_logs"), ...stuck]);
      return open === HOSTILE.length && refused + parked === open;
    }),
  );
  for (const [index, [to, wei]] of [...source.owed].entries())
    expectEqual(`balance of ${to}`, await bridge.balanceWei(to), index < HOSTILE.length ? 0n : wei);
  const payments = (await paymentsOf(stage)).length;
  const holds = (await bridge.events()).filter(({ kind }) => kind === "held").length;
  expectEqual("payments", payments, source.owed.size - HOSTILE.length);
  expectEqual("the reorg has removed payments", removed > 0, true);
  expectEqual("the guard has held payments", holds > 0, true);
  expectEqual("processes that ended", cluster.deaths.map(({ name }) => name).join(), "");
  const transactions: Record<string, number> = {};
  for (const { name, payer, process } of relays) {
    transactions[name] = Number(
      await stage.destination.call("eth_getTransactionCount", payer, "latest"),
    );
    await process().stop();
    expectEqual(`exit code of ${name}`, process().exit()?.code, 0);
  }
  return { problems, detail: { payments, holds, removed, transactions } };
}

async function all<T>(items: readonly T[], holds: (item: T) => Promise<boolean>): Promise<boolean> {
  return (await Promise.all(items.map(holds))).every(Boolean);
}
