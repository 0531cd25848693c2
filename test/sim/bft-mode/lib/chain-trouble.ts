import { RULES_VERSION } from "@quorate/core";
import { chainTroubleOf, playChainTrouble } from "../../../kit/chain-troubles.ts";
import { SeatFeed } from "./feed.ts";
import { resetSender } from "./operator.ts";
import { playRun } from "./world.ts";

export function runChainTrouble(seed: number, { trouble = chainTroubleOf(seed), ...options } = {}) {
  const rules = { version: RULES_VERSION };
  return playRun({ seed, rules, endpoints: 2, ...options }, async (world) => {
    const { clock, chain, random, seats, laws } = world;
    for (const seat of seats) seat.feed = new SeatFeed(world, seat);
    await world.start();
    await world.settle();
    world.note(`trouble of the chain: ${trouble}`);
    world.count("troubles of the chain");
    await playChainTrouble(trouble, {
      clock,
      chain,
      random,
      clusterId: world.first.clusterId,
      trustees: seats.map((seat) => ({
        name: seat.name,
        endpoint: seat.endpoint,
        reader: seat.feed.reader,
        running: () => (seat.now?.isUp ? seat.now : null),
        rewinds: () => seat.rewinds,
        // No write is lost. A sender that has lost its newest ones may deliver a lost result again
        // before any node reports it.
        crash: () => seat.crash((unsynced) => unsynced),
        start: () => seat.start(),
      })),
      otherEndpoints: [],
      statusOf: (txId) => seats.find(({ now }) => now?.isUp).tally.tx(txId).snapshot.status,
      isFrozen: async () => seats.every(isFrozen),
      resumeSenders: async () => {
        for (const seat of random.shuffled(seats)) await resetSender(world, seat);
      },
      accuse: (law, text) => laws.accuse(law, text),
      isBroken: () => laws.broken.length > 0,
    });
  });
}

const isFrozen = ({ now }): boolean =>
  now.node.checks().some(({ ok, detail }) => !ok && /frozen/.test(detail));
