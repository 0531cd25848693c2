// A seeded world of one source chain, three faulty providers and an observer, in simulated time.

import { writeFileSync } from "node:fs";
import { observerSchema } from "@quorate/platform/settings";
import { memoryLogger, prng, quietMetrics, SimClock } from "@quorate/testkit";
import { numberLogs } from "../../chain/consumer/ids.ts";
import { SCAN_LIMITS } from "../../deposits/limits.ts";
import {
  DRAWN_BLOCKS,
  drawLogs,
  EVENT,
  inflictFaults,
  inSimulatedTime,
  Provider,
  postTo,
  type ScriptedChain,
  VAULT,
  word,
} from "../../deposits/testing/entry.ts";
import { composeConnections } from "../compose.ts";
import { Observer } from "../observer.ts";
import { ObserverState } from "../state.ts";
import { ScriptedNode } from "./scripted-node.ts";
import { ROUTE, signal, voteOn } from "./stage.ts";

/** Steps while the chain grows, and for each phase after that. A step is one poll. */
const STEPS = { growing: 8, settling: 16, healing: 60 };
const STEP_MS = 20_000;

/** A route that keeps the logs to recipient 7, and ends before the drawn logs do. */
const SCOPE = { where: { to: `0x${"7".padStart(40, "0")}` }, endBlock: DRAWN_BLOCKS - 4 };

/**
 * Plays one seed.
 * @param directory for the observer's files
 * @param isScoped the route has a filter and an end, and half of the logs are strangers'
 * @returns the laws that it breaks
 */
export async function playProviders(
  seed: number,
  directory: string,
  isScoped = false,
): Promise<readonly string[]> {
  const random = prng(seed);
  const clock = new SimClock();
  const logs = drawLogs(random).map((log) =>
    isScoped && random.below(2) === 0 ? { ...log, topics: log.topics.with(1, word(8)) } : log,
  );
  const chain: ScriptedChain = {
    final: 3,
    fork: 0,
    logs,
    others: random.below(2),
    isSaturated: random.below(4) === 0,
  };
  const newProvider = (): Provider =>
    Object.assign(new Provider(chain), {
      hasBlockReceipts: random.below(2) === 0,
      filtersByArguments: !isScoped || random.below(4) > 0,
    });
  let providers = [newProvider(), newProvider(), newProvider()];
  const faults = inflictFaults(random, logs, providers);
  const node = new ScriptedNode();
  const post = postTo(() => providers, clock);
  const settings = settingsIn(directory, seed, isScoped ? SCOPE : {});
  const start = () => {
    const environment = { clock, logger: memoryLogger(), metrics: quietMetrics, post };
    const connections = { ...composeConnections(settings, environment), node: node.inProcess() };
    const state = new ObserverState(settings.stateFile, 0);
    const { endBlock, source } = connections;
    state.scope.follow({ route: "", endBlock, filter: source.filter });
    return {
      state,
      problems: connections.problems,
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
  const truth = numberLogs(logs)
    .filter((log) => !isScoped || (log.topics[1] === word(7) && log.blockNumber <= SCOPE.endBlock))
    .map((log) => voteOn(log, { ordinal: log.ordinal }));
  const missed = () => truth.filter(({ txId }) => !node.votes.some((vote) => vote.txId === txId));
  const broken = new Set<string>();
  try {
    for (let steps = 0; steps < STEPS.growing; steps++) {
      chain.final +=
        steps < STEPS.growing - 1
          ? random.below(4)
          : DRAWN_BLOCKS + 3 - Math.min(chain.final, DRAWN_BLOCKS);
      if (random.below(12) === 0) {
        run.state.close();
        run = start();
      }
      await step();
    }
    // The audit reports a small backlog only after its patience has run out.
    for (let steps = 0; steps < STEPS.settling && missed().length > 0; steps++) await step();
    await clock.advance(SCAN_LIMITS.auditBehind.ms);
    for (let steps = 0; steps < 3; steps++) await step();
    const isReported = run.problems
      .checks()
      .some(({ name, ok }) => !ok && REPORTING.includes(name));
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

function settingsIn(directory: string, seed: number, scope: object) {
  const tokenFile = `${directory}/vote.token`;
  writeFileSync(tokenFile, "qrt_vote_test", { mode: 0o600 });
  // Nothing connects to these: the model takes each request in the process.
  const rpcUrls = [1, 2, 3].map((port) => `http://127.0.0.1:${port}`);
  // Without a second reading in every other seed, the audit alone must find what is omitted.
  const recheckMs = seed % 2 === 0 ? 0 : 100_000;
  return observerSchema.parse({
    node: { tokenFile },
    source: {
      idlePollMs: 50,
      rpcUrls,
      chainId: 1,
      address: VAULT,
      event: EVENT,
      startBlock: 0,
      recheckMs,
      ...scope,
    },
    destination: { chainId: ROUTE.destinationChainId, consumer: ROUTE.consumer },
    stateFile: `${directory}/observer-${seed}.db`,
  });
}
