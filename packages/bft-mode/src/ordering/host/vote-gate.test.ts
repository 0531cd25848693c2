import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { VoteGate } from "./vote-gate.ts";

test("a closed gate names what it waits for, and one peer's height does not count", async () => {
  const clock = new SimClock();
  const head = { height: 10, said: new Map() };
  const tally = { head, committee: ["self", "a", "b", "faulty"], witnesses: 2 };
  const store = { tally, blocks: { notes: () => [], note: () => {} } };
  const gate = new VoteGate({ self: "self", clock, store });
  const heights = Object.entries({ a: 18, b: 15, faulty: 900 });
  const peers = new Map(heights.map(([peer, height]) => [peer, { height }]));
  gate.onStanding({ standing: "rejoining" }, { height: 11, peers });
  const reason = () => (gate.isOpen ? null : gate.reason);

  expect(reason()).toContain("lacks 7 blocks");
  head.height = 16;
  expect(reason()).toContain("lacks 1 blocks");
  head.height = 17;
  expect(reason()).toContain("waits for blocks from 2 other trustees");
  head.said.set("a", { height: 16 }).set("b", { height: 17 });
  gate.onExecuted();
  expect(reason()).toContain("a second process");
  await clock.advance(3_000);
  expect(reason()).toBeNull();
});
