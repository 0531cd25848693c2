// A seeded world of one source chain, three faulty providers and an observer, in simulated time.

import { writeFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { numberLogs } from "@quorate/chain-evm";
import { observerSchema } from "@quorate/settings";
import { memoryLogger, prng, quietMetrics, type SeededRandom, SimClock } from "@quorate/testkit";
import { composeConnections } from "../compose.ts";
import { OBSERVER_LIMITS } from "../limits.ts";
import { Observer } from "../observer.ts";
import { ObserverState } from "../state.ts";
import { ScriptedNode } from "./scripted-node.ts";
import {
  EVENT,
  type RawLog,
  rawLog,
  type ScriptedChain,
  ScriptedEndpoint,
  VAULT,
  word,
} from "./scripted-source.ts";
import { ROUTE, signal, voteOn } from "./stage.ts";

const BLOCKS = 16;
/** Steps while the chain grows, and for each phase after that. A step is one poll. */
const STEPS = { growing: 8, settling: 16, healing: 60 };
const STEP_MS = 20_000;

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
const FAULTS: Readonly<Record<string, Fault>> = {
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
      blockNumber: random.below(BLOCKS),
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
    const prunedBefore = random.below(BLOCKS);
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

export function drawLogs(random: SeededRandom): RawLog[] {
  const logs: RawLog[] = [];
  const transactions = 1 + random.below(6);
  for (let transaction = 1; transaction <= transactions; transaction++) {
    const block = random.below(BLOCKS);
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
    .shuffled(Object.entries(FAULTS))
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

/** Plays one seed. @param directory for the observer's files @returns the laws that it breaks */
export async function playProviders(seed: number, directory: string): Promise<readonly string[]> {
  const random = prng(seed);
  const clock = new SimClock();
  const logs = drawLogs(random);
  const chain: ScriptedChain = {
    final: 3,
    fork: 0,
    logs,
    others: random.below(2),
    isSaturated: random.below(4) === 0,
  };
  const newProvider = (): Provider =>
    Object.assign(new Provider(chain), { hasBlockReceipts: random.below(2) === 0 });
  let providers = [newProvider(), newProvider(), newProvider()];
  const faults = inflictFaults(random, logs, providers);
  const node = new ScriptedNode();
  const post = postTo(() => providers, clock);
  const settings = settingsIn(directory, seed);
  const start = () => {
    const environment = { clock, logger: memoryLogger(), metrics: quietMetrics, post };
    const connections = { ...composeConnections(settings, environment), node: node.inProcess() };
    const state = new ObserverState(settings.stateFile, 0);
    return {
      state,
      health: connections.health,
      observer: new Observer(settings, state, connections),
    };
  };
  let run = start();
  const step = async (): Promise<void> => {
    await clock.advance(STEP_MS);
    await inSimulatedTime(clock, async () => {
      await run.observer.read(signal);
      await run.observer.audit(signal);
      await run.observer.vote(signal);
    });
  };
  const truth = numberLogs(logs).map((log) => voteOn(log, { ordinal: log.ordinal }));
  const missed = () => truth.filter(({ txId }) => !node.votes.some((vote) => vote.txId === txId));
  const broken = new Set<string>();
  try {
    for (let steps = 0; steps < STEPS.growing; steps++) {
      chain.final +=
        steps < STEPS.growing - 1 ? random.below(4) : BLOCKS + 3 - Math.min(chain.final, BLOCKS);
      if (random.below(12) === 0) {
        run.state.close();
        run = start();
      }
      await step();
    }
    // The audit reports a small backlog only after its patience has run out.
    for (let steps = 0; steps < STEPS.settling && missed().length > 0; steps++) await step();
    await clock.advance(OBSERVER_LIMITS.auditBehind.ms);
    for (let steps = 0; steps < 3; steps++) await step();
    const isReported = run.health.checks().some(({ name, ok }) => !ok && REPORTING.includes(name));
    if (missed().length > 0 && !isReported) broken.add("a log is missed without a failing check");
    providers = providers.map(newProvider);
    for (let steps = 0; steps < STEPS.healing && missed().length > 0; steps++) await step();
    if (missed().length > 0) broken.add("a log is still missed after the faults have ended");
  } finally {
    run.state.close();
  }
  for (const { txId, value } of node.votes) {
    const own = truth.find((vote) => vote.txId === txId);
    if (own === undefined) broken.add("a vote on a log that the chain lacks");
    else if (own.value !== value) broken.add("a key with another log's hash");
  }
  return Array.from(broken, (law) => `seed ${seed} (${faults.join(", ")}): ${law}`);
}

/** The checks that say that a log may be missing. An endpoint's own check does not. */
const REPORTING: readonly string[] = ["source", "receipts", "audit"];

function settingsIn(directory: string, seed: number) {
  const tokenFile = `${directory}/vote.token`;
  writeFileSync(tokenFile, "qrt_vote_test", { mode: 0o600 });
  // Nothing connects to these: the model takes each request in the process.
  const rpcUrls = [1, 2, 3].map((port) => `http://127.0.0.1:${port}`);
  // Without a second reading in every other seed, the audit alone must find what is omitted.
  const recheckMs = seed % 2 === 0 ? 0 : 100_000;
  return observerSchema.parse({
    node: { tokenFile },
    source: { rpcUrls, chainId: 1, address: VAULT, event: EVENT, startBlock: 0, recheckMs },
    destination: { chainId: ROUTE.destinationChainId, consumer: ROUTE.consumer },
    stateFile: `${directory}/observer-${seed}.db`,
  });
}

/** Moves the clock to its next timer whenever the work waits for one. */
export async function inSimulatedTime(clock: SimClock, work: () => Promise<void>): Promise<void> {
  const done = work().then(() => true);
  while (!(await Promise.race([done, setImmediate(false)])))
    await clock.advance(clock.untilNextMs ?? 0);
}
