// A seeded world for the watch: true payments under faults of both chains' providers, then a theft.

import { numberLogs } from "@quorate/chain-evm";
import type { Claim } from "@quorate/deposits/internal";
import {
  drawLogs,
  inflictFaults,
  type Provider,
  rawLog,
  type RawLog,
  word,
} from "@quorate/deposits/internal/testing";
import { prng, type SeededRandom } from "@quorate/testkit";
import { claimOn, WatchStage } from "./watch-stage.ts";

const STEPS = { honest: 22, faulty: 2, healed: 80, quiet: 3 };
const INVENTED = rawLog(9, 777);

/** Each makes a claim that the source refutes, from one true log. */
const FORGERIES: Readonly<Record<string, (log: RawLog) => Claim>> = {
  "an invented transaction": () => claimOn(INVENTED),
  "another amount": (log) => claimOn({ ...log, data: word(1e9) }),
  "an ordinal beyond the receipt": (log) => claimOn(log, 5),
};

/** A provider in the thieves' hands: it lists a log that its chain lacks, and has a receipt of it. */
function invent(provider: Provider, log: RawLog): void {
  const { serve, serveReceipt } = provider;
  const { transactionHash, blockNumber } = log;
  provider.serve = (logs, blocks) => [...(serve(logs, blocks) ?? []), log];
  provider.serveReceipt = (receipt, hash) =>
    hash === transactionHash
      ? { transactionHash, blockNumber, blockHash: word(blockNumber), logs: [log] }
      : serveReceipt(receipt, hash);
}

/** Restarts the watch, loses its files or replaces the guard's newest blocks, now and then. */
function disturb(stage: WatchStage, random: SeededRandom): void {
  const { guard } = stage;
  if (random.below(10) === 0) stage.stop((["source", "guard"] as const).slice(random.below(4)));
  if (random.below(6) > 0) return;
  const undone = guard.reorg(Math.max(1, guard.chain.final - random.below(4)));
  guard.mine(...undone);
}

/** Plays one seed. @param directory for the watch's files @returns the law that it breaks, if any */
export async function playWatch(seed: number, directory: string): Promise<string | null> {
  const random = prng(seed);
  const logs = drawLogs(random);
  const stage = new WatchStage(logs, `${directory}/watch-${seed}.db`);
  stage.source.others = random.below(2);
  const faults = [
    ...inflictFaults(random, logs, stage.sourceProviders),
    ...inflictFaults(random, [], stage.guardProviders).map((name) => `the guard's ${name}`),
  ];
  try {
    const broken =
      (await payHonestly(stage, random, logs)) ?? (await steal(stage, random, logs, faults));
    return broken && `seed ${seed} (${faults.join(", ")}): ${broken}`;
  } finally {
    stage.stop();
  }
}

async function payHonestly(
  stage: WatchStage,
  random: SeededRandom,
  logs: readonly RawLog[],
): Promise<string | null> {
  const { guard, source } = stage;
  const [liar] = stage.guardProviders;
  if (liar !== undefined) invent(liar, guard.eventOf("paid", claimOn(INVENTED), 2));
  // The first log's KEY is left for the thieves.
  let unpaid = numberLogs(logs).slice(1);
  for (let step = 0; step < STEPS.honest; step++) {
    // Other trustees' endpoints may call a block final before this one's do.
    const due = unpaid.filter(({ blockNumber }) => blockNumber <= source.final + 1);
    unpaid = unpaid.filter((log) => !due.includes(log));
    for (const log of due)
      guard.mine({
        kind: random.below(3) === 0 ? "held" : "paid",
        claim: claimOn(log, log.ordinal),
      });
    disturb(stage, random);
    await stage.step();
  }
  return stage.pauses > 0 ? "a pause without a forgery" : null;
}

async function steal(
  stage: WatchStage,
  random: SeededRandom,
  [first = INVENTED]: readonly RawLog[],
  faults: string[],
): Promise<string | null> {
  const { guard } = stage;
  const [name, forge] = random.shuffled(Object.entries(FORGERIES))[0] ?? ["", claimOn];
  const kind = random.below(2) === 0 ? "held" : "paid";
  const claim = forge(first);
  faults.push(`${kind}: ${name}`);
  guard.mine({ kind, claim });
  await stage.step(STEPS.faulty);

  // The faults end, except that the thieves keep one provider of each chain.
  stage.sourceProviders = stage.newSourceProviders();
  stage.guardProviders = stage.newGuardProviders();
  for (const provider of stage.sourceProviders.slice(0, 1)) invent(provider, INVENTED);
  for (const provider of stage.guardProviders.slice(0, 1))
    Object.assign(provider, { serve: () => [], serveCall: () => word(0) });
  const isPausedSoon = async (): Promise<boolean> => {
    for (let step = 0; step < STEPS.healed && !guard.isPaused; step++) await stage.step();
    return guard.isPaused;
  };
  disturb(stage, random);
  if (!(await isPausedSoon())) return "a forgery is not paused";

  const undone = guard.reorg(Math.max(1, guard.chain.final - 3));
  guard.mine(...undone.filter((action) => action.kind !== "paused"));
  if (!(await isPausedSoon())) return "a pause that a reorg has undone is not repeated";

  const cancelled = kind === "held" ? [{ kind: "cancelled", claim } as const] : [];
  guard.mine(...cancelled, { kind: "resumed" }, { kind: "rearmed" });
  if (random.below(2) === 0) stage.stop(["guard"]);
  await stage.step(STEPS.quiet);
  return guard.isPaused ? "a pause for what the owner has settled" : null;
}
