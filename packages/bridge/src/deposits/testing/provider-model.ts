// Providers of a scripted chain with seeded faults, which answer in the process and in simulated time.

import { setImmediate } from "node:timers/promises";
import type { SeededRandom, SimClock } from "@quorate/testkit";
import { type RawLog, rawLog, ScriptedEndpoint, word } from "./scripted-source.ts";

/** The drawn logs lie in so many blocks, from block 0 on. */
export const DRAWN_BLOCKS = 16;

export class Provider extends ScriptedEndpoint {
  /** How long a method takes, in ms. */
  delayMs: (method: string) => number = () => 0;
}

/** What a fault does to a provider. Its draws are made once, so all that share it err alike. */
type Fault = (random: SeededRandom, logs: readonly RawLog[]) => (provider: Provider) => void;

const someOf = (random: SeededRandom, logs: readonly RawLog[]): readonly RawLog[] =>
  logs.filter(() => random.below(3) === 0);

const listing =
  (change: (logs: readonly RawLog[]) => readonly RawLog[]) =>
  (provider: Provider): void => {
    const { serve } = provider;
    provider.serve = (logs, blocks) => serve(change(logs), blocks);
  };

/** These may be at one provider or at all. */
const SHARED_FAULTS: Readonly<Record<string, Fault>> = {
  omissions: (random, logs) => {
    const omitted = someOf(random, logs);
    return listing((found) => found.filter((log) => !omitted.includes(log)));
  },
  repeats: (random) => {
    const shift = 50 * random.below(2);
    return listing((found) => [
      ...found,
      ...found.map((log) => ({ ...log, logIndex: log.logIndex + shift })),
    ]);
  },
  orphans: (random, logs) => {
    // Each is a true transaction as a replaced block had it, or one that the chain has lost.
    const orphans = [rawLog(0, 900), ...someOf(random, logs)].map((log) => ({
      ...log,
      blockNumber: random.below(DRAWN_BLOCKS),
      data: word(666),
    }));
    const keepsReceipts = random.below(2) === 0;
    return (provider) => {
      listing((found) => [...orphans, ...found])(provider);
      const { serveReceipt } = provider;
      provider.serveReceipt = (receipt, transactionHash) => {
        const log = orphans.find((one) => one.transactionHash === transactionHash);
        if (!keepsReceipts || log === undefined) return serveReceipt(receipt, transactionHash);
        return { transactionHash, blockNumber: log.blockNumber, blockHash: word(666), logs: [log] };
      };
    };
  },
  cuts: (random) => {
    const length = random.below(4);
    return listing((found) => found.slice(0, length));
  },
  pruning: (random) => {
    const prunedBefore = random.below(DRAWN_BLOCKS);
    return (provider) => void Object.assign(provider, { prunedBefore });
  },
  lag: (random) => {
    const finalAhead = -1 - random.below(3);
    return (provider) => void Object.assign(provider, { finalAhead });
  },
  delays: (random) => {
    const slow = ["eth_getLogs", "eth_getTransactionReceipt", "eth_getBlockByNumber"][
      random.below(3)
    ];
    const ms = [500, 1_500, 7_000, 11_000][random.below(4)] ?? 0;
    return (provider) => {
      provider.delayMs = (method) => (method === slow ? ms : 0);
    };
  },
};

/** Receipts that a quorum forges can't be told from true ones, so only one provider does it. */
function forgeReceipts(provider: Provider): void {
  provider.serveReceipt = (receipt) =>
    receipt && { ...receipt, logs: receipt.logs.map((log) => ({ ...log, data: word(667) })) };
}

/** Every fault, by its name. The chain matrix plays each against every reader and sender. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  ...SHARED_FAULTS,
  "forged receipts": () => forgeReceipts,
};

export function drawLogs(random: SeededRandom): RawLog[] {
  const logs: RawLog[] = [];
  const transactions = 1 + random.below(6);
  for (let transaction = 1; transaction <= transactions; transaction++) {
    const block = random.below(DRAWN_BLOCKS);
    for (let left = 1 + random.below(3); left > 0; left--)
      logs.push({ ...rawLog(block, transaction, logs.length), data: word(random.below(3)) });
  }
  return logs.sort((a, b) => a.blockNumber - b.blockNumber);
}

/** @returns the faults' names */
export function inflictFaults(
  random: SeededRandom,
  logs: readonly RawLog[],
  providers: readonly Provider[],
): string[] {
  const names: string[] = [];
  for (const [name, fault] of random
    .shuffled(Object.entries(SHARED_FAULTS))
    .slice(0, 1 + random.below(3))) {
    const victims = random.shuffled(providers).slice(0, 1 + random.below(providers.length));
    victims.forEach(fault(random, logs));
    names.push(`${name} at ${victims.length}`);
  }
  const [forger] = providers;
  if (forger === undefined || random.below(4) > 0) return names;
  forgeReceipts(forger);
  return [...names, "forged receipts at 1"];
}

/** Takes each request in the process. A URL's port is its provider's place, from 1 on. */
export const postTo =
  (providers: () => readonly Provider[], clock: SimClock) =>
  async (url: string, request: { body: string; signal: AbortSignal }) => {
    const provider = providers()[Number(new URL(url).port) - 1];
    const delayMs = provider?.delayMs(JSON.parse(request.body).method) ?? 0;
    if (delayMs > 0) await clock.sleep(delayMs, request);
    return {
      status: 200,
      location: null,
      body: [Buffer.from(provider?.reply(request.body) ?? "")],
    };
  };

/** Moves the clock to its next timer whenever the work waits for one. */
export async function inSimulatedTime(clock: SimClock, work: () => Promise<void>): Promise<void> {
  const done = work().then(() => true);
  while (!(await Promise.race([done, setImmediate(false)])))
    await clock.advance(clock.untilNextMs ?? 0);
}
