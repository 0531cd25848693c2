import { describe, expect, test } from "vitest";
import {
  A,
  all,
  B,
  BUSY,
  C,
  certified,
  D,
  E,
  LOCKED,
  offline,
  proposalOf,
  say,
  trustee,
  X,
  Y,
} from "./testing/trustee.ts";

// The laws are in "The round timer" of docs/internals/trustees-log.md.

function expectRoundToEnd(own, round: number, atMs: number): void {
  own.tick(atMs - 1);
  expect(own.state().round).toBe(round);
  expect(own.dueMs()).toBe(atMs);
  own.tick(atMs);
  expect(own.state().round).toBe(round + 1);
}

const changes = (round: number, ...peers) => peers.map((from) => say(from, "CHANGE", round));
const slow = { blockTimes: { samples: [], timeoutMs: 4_000 } };

test.for([
  ["a restarted node begins at 1 s", {}, [], [], 1, 1_000],
  ["round 2 is half as long again", {}, [], changes(2, B, C), 2, 1_500],
  ["so is a round that the trustee leads", {}, [], changes(3, B, C), 3, 2_250],
  ["no round is longer than 8 s", {}, [], changes(8, B, C), 8, 8_000],
  ["slow blocks lengthen round 1", slow, [], [], 1, 4_000],
  ["slow blocks lengthen round 2", slow, [], changes(2, B, C), 2, 6_000],
  ["the timeout stays if those that remain are a quorum", slow, [], changes(2, D), 1, 4_000],
  ["it stays if no trustee has left", slow, [B, D], [], 1, 4_000],
  ["it falls back if the connected rest is no quorum", slow, [B], changes(2, D), 1, 1_000],
] as const)("%s", ([, start, away, heard, round, timeoutMs]) => {
  const own = trustee({ ...start, host: { ...BUSY, ...offline(...away) } });
  own.tell(...heard);
  expectRoundToEnd(own, round, timeoutMs);
});

test("a round's timer starts only once c trustees have asked for it or a later one", () => {
  const own = trustee({ host: BUSY });
  own.tick(1_000);
  own.tell(...changes(9, B));
  own.tick(60_000);
  own.tell(...changes(2, C));
  expectRoundToEnd(own, 2, 61_500);
});

test("a proposal of a later round starts that round's timer", () => {
  const own = trustee({ host: BUSY });
  own.hear(D, proposalOf(D, 2, Y, all("CHANGE", 2)), 500);
  expectRoundToEnd(own, 2, 2_000);
});

test("a round whose leader is offline ends at once, unless the leader has proposed", () => {
  expect(trustee({ host: { ...BUSY, ...offline(C) } }).signed()).toEqual(["CHANGE 2"]);
  const own = trustee({ host: BUSY });
  own.hear(C, proposalOf(C, 1, X), 500);
  Object.assign(own.context, offline(C));
  expectRoundToEnd(own, 1, 1_000);
});

test("a CHANGE is repeated every 2 s, and only the new leader gets the lock", () => {
  const own = trustee({ journal: LOCKED });
  const statement = say(A, "CHANGE", 2, X, 1);
  const once = [B, C, D].map((to) => ({
    kind: "send",
    to,
    packet: { kind: "statement", statement, lock: to === D ? LOCKED.lock : null },
  }));
  own.tick(3_000);
  expect([own.sent("statement"), own.dueMs()]).toEqual([once, 5_000]);
  expect([own.tick(4_999), own.tick(5_000)]).toEqual([[], once]);
});

test("each new CHANGE is sent at once, also for a round that ends at once", () => {
  const own = trustee({ host: offline(D) });
  own.tell(...changes(2, B, C));
  const toB = own.sent("statement").filter(({ to }) => to === B);
  expect(toB.map(({ packet }) => packet.statement.round)).toEqual([2, 3]);
});

describe("the first timeout, after C's block took 600 ms,", () => {
  test.for([
    ["is not lengthened by one leader", {}, 1_000],
    ["is not lengthened by one leader's two blocks", { [C]: 900 }, 1_000],
    ["ignores a former trustee", { [E]: 900 }, 1_000],
    ["is four times the median", { [B]: 300, [D]: 400 }, 1_600],
    ["forgets all but 2f + 1 leaders", { [B]: 300, [D]: 400, [A]: 900 }, 1_600],
    ["counts the new block", { [B]: 900, [D]: 400 }, 2_400],
    ["is at least 1 s", { [B]: 10, [D]: 10 }, 1_000],
    ["is at most 8 s", { [B]: 5_000, [D]: 5_000 }, 8_000],
  ])("%s", ([, earlier, timeoutMs]) => {
    const samples = Object.entries(earlier).map(([leader, ms]) => ({ leader, ms }));
    const own = trustee({ blockTimes: { samples, timeoutMs: 1_000 } });
    own.hear(C, proposalOf(C, 1, X), 100);
    own.tick(700);
    own.tell(...all("COMMIT", 1, X));
    expect(own.state().blockTimes.timeoutMs).toBe(timeoutMs);
  });
});

test.for([
  ["whose proposal the trustee saw is timed", {}, true, 1, [{ leader: C, ms: 300 }]],
  ["that was only fetched is not timed", {}, false, 1, undefined],
  ["of another round than the proposal is not timed", {}, true, 2, undefined],
  ["that was proposed before a restart is not timed", { journal: LOCKED }, false, 1, undefined],
])("a block %s", ([, start, isProposed, round, samples]) => {
  const own = trustee(start);
  if (isProposed) own.hear(C, proposalOf(C, 1, X));
  own.hear(B, { kind: "finals", finals: [certified("COMMIT", X, round)] }, 300);
  expect([own.state().height, own.state().blockTimes?.samples]).toEqual([2, samples]);
});
