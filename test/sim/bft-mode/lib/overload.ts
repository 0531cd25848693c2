import { RULES_VERSION } from "@quorate/core";
import { OVERLOADS, overloadOf, playOverload, SMALL_WINDOWS } from "../../../kit/overload.ts";
import { playRun } from "./world.ts";

export function runOverload(seed: number, { overload = overloadOf(seed), ...options } = {}) {
  const rules = { version: RULES_VERSION, ...OVERLOADS[overload].rules };
  const limits = { LIMITS: SMALL_WINDOWS, TALLY_MAX: { cached: 1_000 } };
  return playRun({ seed, rules, limits, batchMax: 100, ...options }, async (world) => {
    const { clock, random, seats, laws } = world;
    const trustees = seats.map(trusteeOf);
    await world.start();
    await world.settle();
    world.note(`overload: ${overload}`);
    world.count("overloads");
    await playOverload(overload, {
      clock,
      random,
      trustees,
      statusOf: (txId) => seats.find(({ now }) => now?.isUp).tally.tx(txId).snapshot.status,
      renewCharter: async () => world.putInForce(await world.approve({})),
      accuse: (law, text) => laws.accuse(law, text),
    });
    // Parked votes are cast for a minute after their clients have left. Only then do their deadlines begin.
    const hasParked = ({ now }) => now?.isUp && now.node.intake.parkedVotes > 0;
    await world.until(() => (seats.some(hasParked) ? "votes are still parked" : null));
  });
}

function trusteeOf(seat) {
  let voteMs = 0;
  seat.onBuild.push(({ journal, process }) => {
    const { append } = journal;
    journal.append = async (entries) => {
      if (voteMs > 0) await process.clock.sleep(voteMs * entries.length);
      return append(entries);
    };
  });
  return {
    running: () => (seat.now?.isUp ? seat.now : null),
    slowDown: (ms) => void (voteMs = ms),
    crash: () => seat.crash(),
    start: () => seat.start(),
  };
}
