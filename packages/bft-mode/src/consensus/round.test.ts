import { describe, expect, test } from "vitest";
import {
  A,
  all,
  B,
  BUSY,
  bare,
  blockBy,
  C,
  certified,
  D,
  head,
  LOCKED,
  proposalOf,
  say,
  trustee,
  X,
  Y,
} from "./testing/trustee.ts";

// replica.test.ts has the examples of valid and invalid proposals.

const OWN = blockBy(A, "own");
const proposals = (own) => own.sent("proposal").map(({ packet }) => packet);

describe("the leader of round 1", () => {
  const committee = [B, C, A, D];

  test("gathers work for 20 ms, and persists its one proposal before it sends it", () => {
    const own = trustee({ committee, host: BUSY });
    const proposal = proposalOf(A, 1, OWN);
    const journal = { height: 1, statements: [proposal.statement], proposal, lock: null };
    expect([own.tick(19), own.dueMs()]).toEqual([[], 20]);
    expect(own.tick(20)).toEqual([
      { kind: "persist", journal },
      { kind: "send", to: null, packet: proposal },
    ]);
    expect(own.tick(900)).toEqual([]);
  });

  const URGENT = { ...BUSY, isUrgent: () => true };

  test("proposes urgent work at once, even right after the last proposal", () => {
    const own = trustee();
    own.hear(C, proposalOf(C, 1, X), 1_000);
    own.tell(...all("COMMIT", 1, X));
    Object.assign(own.context, URGENT);
    own.feed({ kind: "executed", committee: [B, C, D, A] });
    expect(proposals(own)).toHaveLength(1);
  });

  test.for([
    ["with work", BUSY, 100],
    ["with urgent work, after many empty blocks,", { ...URGENT, isIdling: true }, 100],
    ["without work", {}, 100],
    ["with work, after many empty blocks,", { ...BUSY, isIdling: true }, 100],
    ["without work, after many empty blocks,", { isIdling: true }, 600],
  ])("%s keeps its distance from the last proposal", ([, host, paceMs]) => {
    const own = trustee();
    own.hear(C, proposalOf(C, 1, X), 1_000);
    own.tell(...all("COMMIT", 1, X));
    Object.assign(own.context, host);
    own.feed({ kind: "executed", committee: [B, C, D, A] });
    own.hear(B, head(2, { wants: true }));
    own.tick(1_000 + paceMs - 1);
    expect(proposals(own)).toHaveLength(0);
    own.tick(1_000 + paceMs);
    expect(proposals(own)).toHaveLength(1);
  });

  const plainPayload = () => "plain";
  test.for([
    ["proposes its valid block", { plainPayload }, "own"],
    ["replaces its invalid block", { plainPayload, payload: () => "bad" }, "plain"],
    ["does not check a block that it cannot replace", { payload: () => "bad" }, "bad"],
  ])("%s", ([, host, payload]) => {
    const own = trustee({ committee, host: { ...BUSY, ...host } });
    own.tick(20);
    expect(proposals(own)).toEqual([proposalOf(A, 1, blockBy(A, payload))]);
  });

  test("includes the nonces of rejoining trustees", () => {
    const own = trustee({ committee });
    own.hear(B, head(1, { standing: "rejoining", nonce: "of-b" }));
    own.tick(20);
    expect(proposals(own)[0].block.rejoins).toEqual(["of-b"]);
  });
});

describe("the leader of round 3", () => {
  const [lockX, lockY] = [certified("PREPARE", X), certified("PREPARE", Y, 2)];
  const change = (from, lock = null, shown = lock) => ({
    ...bare(say(from, "CHANGE", 3, lock?.block, lock?.statements[0].round)),
    lock: shown,
  });
  const unproven = { ...lockY, statements: lockY.statements.slice(1) };

  test.for([
    ["proposes a new block if there is no lock", {}, change(B), { block: OWN, statements: [] }],
    ["proposes a peer's lock again", {}, change(B, lockX), lockX],
    ["proposes its own lock again", { journal: LOCKED }, change(B), lockX],
    ["proposes the highest lock", { journal: LOCKED }, change(B, lockY), lockY],
    ["does not count a lock without a quorum", {}, change(B, lockY, unproven), null],
    ["does not count another lock than the CHANGE names", {}, change(B, lockY, lockX), null],
    [
      "does not count a lock without PREPAREs",
      {},
      change(B, lockY, { ...lockY, statements: [] }),
      null,
    ],
    ["does not count another round's CHANGE", {}, bare(say(B, "CHANGE", 4)), null],
  ])("%s", ([, start, packet, lock]) => {
    const own = trustee(start);
    own.hear(B, packet);
    own.hear(C, change(C));
    const expected = lock === null ? [] : [{ block: lock.block, prepares: lock.statements }];
    expect(proposals(own)).toMatchObject(expected);
  });

  test("keeps no lock for a round that another trustee leads", () => {
    const own = trustee();
    own.hear(B, { ...bare(say(B, "CHANGE", 2, X, 1)), lock: lockX });
    expect(own.state().locks.size).toBe(0);
  });

  test("shows exactly c CHANGEs", () => {
    const own = trustee({ recalledBy: [B] });
    own.tell(...all("CHANGE", 3));
    own.hear(C, { kind: "recall", nonce: "n", height: 1, newest: null });
    expect(proposals(own)).toEqual([proposalOf(A, 3, OWN, all("CHANGE", 3))]);
  });

  test("does not take an earlier lock for the one that a later CHANGE names", () => {
    const own = trustee();
    own.hear(B, change(B, lockX));
    own.tell(say(B, "CHANGE", 7, Y, 2), say(C, "CHANGE", 7));
    expect(proposals(own)).toEqual([]);
  });
});

describe("a trustee that has prepared a block", () => {
  function prepared() {
    const own = trustee();
    own.hear(C, proposalOf(C, 1, X));
    return own;
  }

  test("locks it with c PREPAREs, and commits once", () => {
    const own = prepared();
    own.tell(say(B, "PREPARE", 1, X), say(D, "PREPARE", 1, X));
    const lock = { block: X, statements: [C, A, B].map((from) => say(from, "PREPARE", 1, X)) };
    expect(own.state().journal).toEqual({ ...LOCKED, lock });
    expect(own.sent("statement")).toEqual(
      LOCKED.statements.map((one) => ({ kind: "send", to: null, packet: bare(one) })),
    );
  });

  test.for([
    ["another block", say(B, "PREPARE", 1, Y)],
    ["another round", say(B, "PREPARE", 2, X)],
  ])("does not lock it with a PREPARE of %s", ([, statement]) => {
    const own = prepared();
    own.tell(statement);
    expect(own.signed()).toEqual(["PREPARE 1"]);
  });

  test("does not commit in a round whose proposal it lacks", () => {
    const own = prepared();
    own.tick(1_000);
    own.tell(...all("PREPARE", 2, X));
    expect(own.signed()).toEqual(["PREPARE 1", "CHANGE 2"]);
  });

  test("does not take it for final with another block's COMMITs", () => {
    const own = prepared();
    own.tell(...all("COMMIT", 1, Y));
    expect(own.ofKind("final")).toEqual([]);
  });
});

test("a lock holds exactly c PREPAREs", () => {
  const own = trustee();
  own.tell(say(B, "PREPARE", 1, X), say(D, "PREPARE", 1, X));
  own.hear(C, proposalOf(C, 1, X));
  expect(own.state().journal.lock.statements).toHaveLength(3);
});

test("a locked block can become final after another was proposed", () => {
  const own = trustee({ journal: { ...LOCKED, statements: [say(A, "COMMIT", 1, X)] } });
  own.hear(D, proposalOf(D, 2, Y, all("CHANGE", 2)));
  own.tell(say(D, "COMMIT", 2, Y), say(B, "COMMIT", 1, X), say(C, "COMMIT", 1, X));
  expect(own.ofKind("final")).toMatchObject([{ final: { block: X } }]);
});

test("a proposal of a past round is not prepared, but can become final", () => {
  const own = trustee({ host: BUSY });
  own.tick(1_000);
  own.hear(C, proposalOf(C, 1, X));
  own.tell(...all("COMMIT", 1, X));
  expect([own.signed(), own.state().height]).toEqual([["CHANGE 2"], 2]);
});

test("a proposal does not replace that of a later round, nor a restored one of its own", () => {
  const later = trustee();
  later.hear(D, proposalOf(D, 2, Y, all("CHANGE", 2)));
  later.hear(C, proposalOf(C, 1, X));
  const restored = trustee({ journal: LOCKED });
  restored.hear(C, proposalOf(C, 1, blockBy(C)));
  expect([later, restored].map((own) => own.state().proposal.block)).toEqual([Y, X]);
});
