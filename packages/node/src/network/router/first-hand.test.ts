import { expect, it } from "vitest";
import { trustFirstHand } from "./first-hand.ts";
import { ANNOUNCED_HEARTBEATS } from "./router-options.ts";

it.each([
  [4, 4],
  [9, 3],
  [18, 6],
])("each of %i peers hears of a message while it is announced, %i a heartbeat", (count, each) => {
  const peers = Array.from({ length: count }, (_, i) => `peer-${i}`);
  const told: string[][] = [];
  const fake = Object.assign(Object.create(null), {
    mesh: new Map([["topic", new Set(peers.slice(0, 3))]]),
    emitGossip: (to: Map<string, Set<string>>) => told.push([...(to.get("topic") ?? [])]),
    validateReceivedMessage: () => {},
    forwardMessage: () => {},
    handleIWant: () => {},
  });
  trustFirstHand(fake);
  for (let heartbeat = 1; heartbeat <= 3 * ANNOUNCED_HEARTBEATS; heartbeat++) {
    fake.emitGossip(new Map([["topic", new Set(peers.slice(3))]]));
    expect(told.at(-1)).toHaveLength(each);
    if (heartbeat >= ANNOUNCED_HEARTBEATS)
      expect(new Set(told.slice(-ANNOUNCED_HEARTBEATS).flat())).toEqual(new Set(peers));
  }
});
