import { describe, expect, test } from "vitest";
import { hashOf } from "./messages.ts";
import {
  B,
  C,
  certified,
  committee,
  D,
  E,
  head,
  offline,
  trustee,
  X,
  X2,
  Y,
} from "./testing/trustee.ts";

// The laws are in "Catch up" of docs/internals/trustees-log.md.

const [first, second] = [certified("COMMIT", X), certified("COMMIT", X2)];
const finals = (...list) => ({ kind: "finals", finals: list });
const fetch = (to, height = 1) => ({ kind: "send", to, packet: { kind: "fetch", height } });
const asked = (own) => own.sent("fetch").map(({ to }) => to);
const finalsOf = (own) => own.ofKind("final").map(({ final }) => final);

/** A trustee that has asked D for blocks at 100 ms. */
function fetching() {
  const own = trustee();
  own.hear(D, head(9), 100);
  return own;
}

test.for([
  ["a trustee at this height starts the round", B, head(2, { wants: true }), 0, []],
  ["a third party does not", E, head(2, { wants: true }), null, []],
  ["a trustee that is ahead does not", B, head(3, { wants: true }), null, []],
  ["a trustee that is behind is told the height", B, head(1, { wants: true }), null, [B]],
  ["without that request, it is not told", B, head(1), null, []],
])("a heartbeat that asks for a block: %s", ([, from, packet, activeMs, answered]) => {
  const own = trustee({ height: 2 });
  expect(own.hear(from, packet).map(({ to }) => to)).toEqual(answered);
  expect(own.state().activeMs).toBe(activeMs);
});

test("a fetch is passed to the host", () => {
  const served = trustee().hear(B, { kind: "fetch", height: 7 });
  expect(served).toEqual([{ kind: "serve", to: B, height: 7 }]);
});

test("a trustee that is one block behind waits 300 ms before it fetches", () => {
  const own = trustee();
  own.hear(D, head(2), 100);
  expect([own.tick(399), own.dueMs(), own.tick(400)]).toEqual([[], 400, [fetch(D)]]);
});

test("a trustee that is further behind fetches at once, from a connected peer", () => {
  const own = trustee({ host: offline(B) });
  expect([own.hear(B, head(3)), own.hear(D, head(3))]).toEqual([[], [fetch(D)]]);
});

test("a peer has 3 s to answer, and is then skipped for 10 s whatever it says", () => {
  const own = fetching();
  own.tick(3_099);
  expect([own.ofKind("withholding"), own.dueMs()]).toEqual([[], 3_100]);
  expect(own.tick(3_100)).toEqual([{ kind: "withholding", peer: D }]);
  own.hear(D, head(9), 13_099);
  expect([asked(own), own.tick(13_100)]).toEqual([[D], [fetch(D)]]);
});

test("a peer that has withheld blocks must announce its height again", () => {
  const own = fetching();
  own.hear(D, finals());
  own.tick(60_000);
  expect(asked(own)).toEqual([D]);
});

test.for([
  ["disconnects", offline(D), head(9)],
  ["is no longer ahead", {}, head(1)],
])("a peer that %s is replaced at once, and not reported", ([, host, packet]) => {
  const own = fetching();
  own.hear(B, head(9));
  Object.assign(own.context, host);
  expect(own.hear(D, packet)).toEqual([fetch(B)]);
});

test.for([
  ["no blocks", finals()],
  ["that the blocks are pruned", { kind: "pruned", height: 1 }],
])("a peer that was not asked and answers %s is ignored", ([, packet]) => {
  const own = fetching();
  expect([own.hear(B, packet), own.state().asked]).toEqual([[], D]);
});

test.for([
  ["the next block is reported to the host", 1, [{ kind: "pruned" }]],
  ["another block is not", 0, []],
])("a peer that has pruned is skipped for 3 s, and %s", ([, height, effects]) => {
  const own = fetching();
  expect(own.hear(D, { kind: "pruned", height })).toEqual(effects);
  own.tick(3_099);
  expect([asked(own), own.tick(3_100)]).toEqual([[D], [fetch(D)]]);
});

test.for([
  ["ten times its wait has not passed", 1_199, B],
  ["ten times its wait has passed", 1_201, D],
])("a slow peer's turn comes again by its wait: %s", ([, atMs, next]) => {
  // D takes 100 ms and answers at 200 ms, so it counts as asked at 1,200 ms. B answers at once.
  const own = fetching();
  own.hear(D, finals(first), 200);
  own.context.isConnected = () => false;
  own.feed({ kind: "executed", committee });
  own.hear(B, head(9));
  Object.assign(own.context, offline());
  own.tick(atMs);
  own.hear(B, finals(second));
  own.feed({ kind: "executed", committee });
  expect(asked(own)).toEqual([D, B, next]);
});

describe("fetched blocks", () => {
  test("are executed one at a time, without those that the trustee has", () => {
    const own = fetching();
    own.hear(D, finals(certified("COMMIT", { ...X, height: 0 }), first, second));
    expect(finalsOf(own)).toEqual([first]);
    own.feed({ kind: "executed", committee });
    expect([finalsOf(own), own.state().fetched]).toEqual([[first, second], null]);
    expect(own.feed({ kind: "executed", committee })).toEqual([fetch(D, 3)]);
  });

  test("that have become final meanwhile are no offence", () => {
    const own = trustee({ height: 2 });
    own.hear(D, head(9));
    expect([own.hear(D, finals(first)), own.state().fetched]).toEqual([[fetch(D, 2)], null]);
  });

  const orphan = { ...X, parent: "other" };
  const high = { ...X, height: 2 };
  const last = (block) => ({ height: block.height, hash: hashOf(block) });
  const unproven = { block: X, statements: first.statements.slice(1) };

  test.for([
    ["with another parent", certified("COMMIT", orphan), null],
    ["of a later height", certified("COMMIT", high), null],
    ["that a restart has dropped", first, last(Y)],
    ["that end the log, but have another parent", certified("COMMIT", orphan), last(orphan)],
    ["that end the log at a later height", certified("COMMIT", high), last(high)],
  ])("%s are dropped, with all that follow", ([, final, lastBlock]) => {
    const own = trustee({ host: { lastBlock } });
    expect(own.hear(C, finals(final, second))).toEqual([{ kind: "withholding", peer: C }]);
    expect(own.state().fetched).toBeNull();
  });

  test.for([
    ["keep their COMMITs before a restart's last block", first, last(X2), first],
    ["keep the last block's valid COMMITs", first, last(X), first],
    ["need none for the last block", unproven, last(X), { block: X, statements: [] }],
  ])("%s", ([, final, lastBlock, stored]) => {
    const own = trustee({ host: { lastBlock } });
    own.hear(C, finals(final));
    expect(finalsOf(own)).toEqual([stored]);
  });
});
