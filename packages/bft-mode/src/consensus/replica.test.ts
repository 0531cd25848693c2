import type { PeerId } from "@quorate/core";
import { describe, expect, test } from "vitest";
import { faultsOf, hashOf, type Packet, quorumSizeOf } from "./messages.ts";
import { emptyJournal, TIMES } from "./state.ts";
import {
  A,
  all,
  B,
  BUSY,
  bare,
  blockBy,
  C,
  certified,
  committee,
  D,
  E,
  head,
  LOCKED,
  proposalOf as of,
  say,
  signedBy,
  trustee,
  X,
  X2,
  Y,
} from "./testing/trustee.ts";

// The laws are in docs/internals/trustees-log.md. Many of these packets come only from a Byzantine
// trustee, and the simulator's twins, which run honest code, never send them.

test("two quorums share an honest trustee, and the honest ones are a quorum", () => {
  for (let n = 1; n <= 100; n++) {
    expect(2 * quorumSizeOf(n) - n).toBeGreaterThan(faultsOf(n));
    expect(quorumSizeOf(n)).toBeLessThanOrEqual(n - faultsOf(n));
  }
});

describe("a proposal", () => {
  const locked = [say(B, "CHANGE", 2, X, 1), ...all("CHANGE", 2).slice(1)];
  const twoLocks = [say(B, "CHANGE", 6, X, 1), say(C, "CHANGE", 6, Y, 2), say(D, "CHANGE", 6)];
  const tooLate = locked.with(0, say(B, "CHANGE", 2, X, 2));
  const high = { ...X, height: 2 };
  const namesHigh = { ...say(C, "PREPARE", 1, high), height: 1 };
  const forged = { ...say(B, "CHANGE", 2), signature: "no" };

  test.for([
    ["of round 1", of(C, 1, X), true],
    ["after CHANGEs without a lock", of(D, 2, Y, all("CHANGE", 2)), true],
    ["of the locked block", of(D, 2, X, locked, all("PREPARE", 1, X)), true],
    ["by another than the leader", of(D, 1, Y), false],
    ["in another's name", of(C, 1, Y), false],
    ["that the tally refuses", of(C, 1, blockBy(C, "bad")), false],
    ["of another parent", of(C, 1, { ...X, parent: "other" }), false],
    ["with another block than it names", { ...of(C, 1, X), block: blockBy(C) }, false],
    ["with too few CHANGEs", of(D, 2, Y, all("CHANGE", 2).slice(1)), false],
    ["with one CHANGE twice", of(D, 2, Y, all("CHANGE", 2).with(0, say(C, "CHANGE", 2))), false],
    ["with a forged CHANGE", of(D, 2, Y, all("CHANGE", 2).with(0, forged)), false],
    ["with the CHANGEs of an earlier round", of(D, 6, Y, all("CHANGE", 2)), false],
    ["that passes over a lock", of(D, 2, Y, locked, all("PREPARE", 1, X)), false],
    ["of the higher of two locks", of(D, 6, Y, twoLocks, all("PREPARE", 2, Y)), true],
    ["of the lower of two locks", of(D, 6, X, twoLocks, all("PREPARE", 1, X)), false],
    ["of a lock without its PREPAREs", of(D, 2, X, locked), false],
    ["of a lock with another round's PREPAREs", of(D, 2, X, locked, all("PREPARE", 2, X)), false],
    ["of a lock with another block's PREPAREs", of(D, 2, X, locked, all("PREPARE", 1, Y)), false],
    ["of a lock from its own round", of(D, 2, X, tooLate, all("PREPARE", 2, X)), false],
    ["without CHANGEs", of(D, 2, Y), false],
    ["that is a COMMIT", { ...of(C, 1, X), statement: say(C, "COMMIT", 1, X) }, false],
    ["of another height", { ...of(C, 1, high), statement: signedBy(namesHigh) }, false],
  ] as const)("%s", ([, proposal, isPrepared]) => {
    const { hear, signed } = trustee();
    hear(proposal.statement.from, proposal);
    expect(signed()).toEqual(isPrepared ? [`PREPARE ${proposal.statement.round}`] : []);
  });

  test("that is the leader's second is an alarm, and each statement is on disk before it is sent", () => {
    const { hear, signed, ofKind, effects } = trustee();
    for (const block of [X, blockBy(C)]) hear(C, of(C, 1, block));
    hear(B, bare(say(B, "PREPARE", 1, X)));
    expect([signed(), ofKind("equivocation").length]).toEqual([["PREPARE 1", "COMMIT 1"], 1]);
    const order = effects.filter(
      (one) => one.kind === "persist" || (one.kind === "send" && "statement" in one.packet),
    );
    expect(order.map(({ kind }) => kind)).toEqual(["persist", "send", "persist", "send"]);
  });

  test("that a trustee has committed is its lock, also after a restart", () => {
    const before = trustee();
    before.hear(C, of(C, 1, X));
    before.hear(B, bare(say(B, "PREPARE", 1, X)));
    const after = trustee({ journal: before.ofKind("persist").at(-1).journal });
    for (const from of [B, C]) after.hear(from, bare(say(from, "CHANGE", 2)));
    expect(after.state().journal.statements).toContainEqual(say(A, "CHANGE", 2, X, 1));
  });

  test("waits after a start until c − 1 peers have told what this trustee signed last", () => {
    const { hear, signed } = trustee({ recalledBy: [B] });
    hear(C, of(C, 1, X));
    expect(signed()).toEqual([]);
    hear(D, { kind: "recall", nonce: "n", height: 1, newest: null });
    expect(signed()).toEqual(["PREPARE 1"]);
  });

  test("is final with c COMMITs of one round, and not of two", () => {
    const { hear, ofKind } = trustee();
    hear(C, of(C, 1, X));
    for (const one of all("COMMIT", 1, X).with(0, say(B, "COMMIT", 2, X)))
      hear(one.from, bare(one));
    expect(ofKind("final")).toEqual([]);
    for (const one of all("COMMIT", 2, X).slice(1)) hear(one.from, bare(one));
    expect(ofKind("final").map(({ final }) => final.block)).toEqual([X]);
  });
});

test("one trustee moves no other to a later round, and two do", () => {
  const { hear, signed } = trustee();
  hear(D, bare(say(D, "CHANGE", 900)));
  expect(signed()).toEqual([]);
  hear(C, bare(say(C, "CHANGE", 2)));
  expect(signed()).toEqual(["CHANGE 2"]);
});

test("a leader passes over a CHANGE that claims a lock and does not show it", () => {
  const { hear, state } = trustee();
  hear(D, bare(say(D, "CHANGE", 3, X, 2)));
  hear(C, bare(say(C, "CHANGE", 3)));
  expect(state().proposal).toBeNull();
  hear(B, bare(say(B, "CHANGE", 3)));
  expect(state().proposal?.block.payload).toBe("own");
});

describe("a peer that claims blocks", () => {
  const asked = ({ ofKind }: ReturnType<typeof trustee>) =>
    ofKind("send").flatMap(({ to, packet }) => (packet.kind === "fetch" ? to : []));

  test.for([
    ["nothing", null],
    ["no block", []],
    ["too few COMMITs", [{ block: X, statements: all("COMMIT", 1, X).slice(1) }]],
    ["PREPAREs", [{ block: X, statements: all("PREPARE", 1, X) }]],
    ["another block's COMMITs", [{ block: blockBy(C), statements: all("COMMIT", 1, X) }]],
  ] as const)("and shows %s is named and passed over", ([, finals]) => {
    const own = trustee();
    for (const from of [D, B]) own.hear(from, head(9));
    if (finals === null) own.feed({ kind: "tick" }, TIMES.fetch);
    else own.hear(D, { kind: "finals", finals });
    expect([asked(own), own.ofKind("withholding"), own.ofKind("final")]).toEqual([
      [D, B],
      [{ kind: "withholding", peer: D }],
      [],
    ]);
    own.hear(B, { kind: "finals", finals: [{ block: X, statements: all("COMMIT", 1, X) }] });
    expect(own.state().height).toBe(2);
  });

  test("and takes that back before it is named, waits behind a peer that has answered since", () => {
    const own = trustee();
    const hear = (from: PeerId, packet: Packet, atMs: number) =>
      own.feed({ kind: "packet", from, packet }, atMs);
    for (const from of [D, B]) own.hear(from, head(9));
    for (const height of [0, 9]) hear(D, head(height), TIMES.fetch - 100);
    const finals = [{ block: X, statements: all("COMMIT", 1, X) }];
    hear(B, { kind: "finals", finals }, TIMES.fetch);
    own.feed({ kind: "executed", committee }, TIMES.fetch);
    expect(asked(own)).toEqual([D, B, B]);
  });
});

test("a statement that the journal lacks makes a trustee rejoin, and a forged one does not", () => {
  const { hear, state } = trustee();
  const newest = say(A, "PREPARE", 1, X);
  hear(D, { kind: "recall", nonce: "n", height: 1, newest: { ...newest, signature: "no" } });
  expect(state().standing).toBe("signing");
  hear(D, { kind: "recall", nonce: "n", height: 1, newest });
  expect([state().standing, state().journal]).toEqual(["rejoining", null]);
});

describe("a statement", () => {
  const first = say(B, "PREPARE", 2, X);
  const [later, other] = [say(B, "PREPARE", 3, Y), say(B, "COMMIT", 1, X)];
  test.for([
    ["replaces its signer's earlier one of that type", B, later, [later]],
    ["of another type is kept too", B, other, [first, other]],
    ["that is repeated counts once", B, first, [first]],
    ["of an earlier round is ignored", B, say(B, "PREPARE", 1, X), [first]],
    ["that is forwarded is ignored", D, later, [first]],
    ["from the trustee itself is ignored", A, say(A, "PREPARE", 1, X), [first]],
    ["of a third party is ignored", E, say(E, "PREPARE", 1, X), [first]],
    ["of another height is ignored", B, say(B, "PREPARE", 3, X2), [first]],
    ["that is forged is ignored", B, { ...later, signature: "no" }, [first]],
    ["with a lock of its own round is ignored", B, say(B, "CHANGE", 2, X, 2), [first]],
  ])("%s", ([, from, statement, heard]) => {
    const own = trustee();
    own.tell(first);
    expect([own.hear(from, bare(statement)), own.state().heard]).toEqual([[], heard]);
  });

  test("that contradicts its signer's first is reported, and does not count", () => {
    const own = trustee();
    const pair = [first, say(B, "PREPARE", 2, Y)];
    expect(own.tell(...pair)).toEqual([{ kind: "equivocation", peer: B, pair }]);
    expect(own.state().heard).toEqual([first]);
  });

  test.for([
    ["CHANGE", [{ kind: "send", to: B, packet: head(2, { nonce: "n" }) }]],
    ["PREPARE", []],
  ])("of a past height gets the height as an answer only if it is a CHANGE: %s", ([type, sent]) => {
    expect(trustee({ height: 2 }).tell(say(B, type, 2))).toEqual(sent);
  });

  test("raises its signer's known height, and never lowers it", () => {
    const own = trustee();
    own.tell(say(B, "PREPARE", 1, X2), first);
    expect(own.state().peers.get(B).height).toBe(2);
  });

  test("of the next height waits for that height, four at most from each sender", () => {
    const own = trustee();
    const flood = [1, 2, 3, 4, 5].map((round) => say(B, "COMMIT", round, X2));
    const early = say(C, "COMMIT", 1, X2);
    own.tell(say(B, "PREPARE", 1, { ...X, height: 3 }), first, ...flood, early);
    own.hear(D, { kind: "finals", finals: [certified("COMMIT", X)] });
    own.feed({ kind: "executed", committee });
    expect(own.state()).toMatchObject({ heard: [flood[3], early], early: [] });
  });
});

test.for([
  ["has no block before its journal's height", () => trustee({ journal: emptyJournal(2) })],
  ["has not executed a final block", () => trustee({ committee: null })],
])("a host that %s is stopped", ([, start]) => expect(start).toThrow());

test.for([
  ["its own height's statements count again", 1, { round: 2, proposal: LOCKED.proposal }, 3],
  ["an earlier height's do not", 2, { round: 1, proposal: null }, 0],
])("after a restart, %s", ([, height, expected, count]) => {
  const journal = { ...LOCKED, statements: [...LOCKED.statements, say(A, "CHANGE", 2, X, 1)] };
  const state = trustee({ journal, height, recalledBy: [] }).state();
  expect(state).toMatchObject({ ...expected, standing: "asking" });
  expect(state.heard).toHaveLength(count);
});

test.for([
  ["is halted", { host: { isHalted: true } }],
  ["is not in the committee", { committee: [E, B, C, D] }],
  ["is rejoining", { journal: null }],
])("a node that %s follows the log, and signs nothing", ([, start]) => {
  const own = trustee(start);
  own.hear(C, of(C, 1, X));
  own.tell(...all("COMMIT", 1, X));
  expect([own.sent("statement"), own.state().height]).toEqual([[], 2]);
});

test("a trustee that the committee drops stops signing", () => {
  const own = trustee();
  own.feed({ kind: "executed", committee: [E, B, C, D] });
  own.hear(C, of(C, 1, X));
  expect(own.signed()).toEqual([]);
});

test("a block that is final on arrival needs no statement", () => {
  const own = trustee();
  own.tell(...all("COMMIT", 1, X));
  expect(own.hear(C, of(C, 1, X))).toEqual([{ kind: "final", final: certified("COMMIT", X) }]);
  expect(own.state()).toMatchObject({ height: 2, parent: hashOf(X), heard: [], committee: null });
});

describe("heartbeats", () => {
  const beat = (to, wants = false) => ({
    kind: "send",
    to,
    packet: head(1, { nonce: "n", wants }),
  });

  test("an idle node sends one every 3 s, and nothing else", () => {
    const own = trustee();
    expect([own.tick(2_999), own.dueMs()]).toEqual([[], 3_000]);
    expect([own.tick(3_000), own.dueMs()]).toEqual([[beat(null)], 6_000]);
  });

  test("a peer that connects gets one, which says whether there is work", () => {
    expect(trustee({ host: BUSY }).feed({ kind: "connected", peer: D })).toEqual([beat(D, true)]);
  });

  test.for([
    ["asks for a block", head(1, { wants: true }), [beat(null, true)]],
    ["signs a statement", bare(say(B, "PREPARE", 1, X)), [beat(null, true)]],
    ["waits to rejoin", head(1, { standing: "rejoining" }), [beat(null, true)]],
    ["is idle", head(1), []],
  ])("250 ms after a peer %s, a missing proposal is requested at most once", ([, packet, sent]) => {
    const own = trustee();
    own.hear(B, packet, 100);
    expect([own.tick(349), own.tick(350), own.tick(351)]).toEqual([[], sent, []]);
  });

  test("a proposal that has arrived is not requested", () => {
    const own = trustee();
    own.hear(C, of(C, 1, X));
    expect(own.tick(250)).toEqual([]);
  });
});

test.for([
  ["its lock", { ...LOCKED, proposal: null }, X, [X]],
  ["its proposal", { ...LOCKED, lock: null }, X, [X]],
  ["another block", LOCKED, Y, []],
  ["an unknown block", emptyJournal(1), X, []],
])("when a restart ends the log at %s, only that block is final", ([, journal, last, blocks]) => {
  const own = trustee({ journal });
  own.context.lastBlock = { height: 1, hash: hashOf(last) };
  const finals = blocks.map((block) => ({ kind: "final", final: { block, statements: [] } }));
  expect(own.tick(1_000)).toEqual(finals);
});

describe("a snapshot", () => {
  const skipped = { kind: "skipped", height: 5, parent: "p", committee, proposedAt: 0 } as const;

  test("begins a new height, announces it, and ends the exclusion of peers", () => {
    const own = trustee({ journal: LOCKED });
    own.hear(D, head(9));
    own.hear(D, { kind: "pruned", height: 1 });
    own.tell(say(B, "PREPARE", 1, X2));
    expect(own.feed(skipped)).toEqual([
      { kind: "send", to: D, packet: { kind: "fetch", height: 5 } },
      { kind: "send", to: null, packet: head(5, { nonce: "n" }) },
    ]);
    expect(own.state()).toMatchObject({ parent: "p", heard: [], proposal: null, early: [] });
  });

  test.for([
    ["the journal's height keeps the trustee signing", emptyJournal(1), 1, "signing"],
    ["a later height starts a rejoin", emptyJournal(1), 2, "rejoining"],
    ["a lost journal continues the rejoin", null, 1, "rejoining"],
  ])("with an own block of %s", ([, journal, proposedAt, standing]) => {
    const own = trustee({ journal });
    own.feed({ ...skipped, proposedAt });
    expect(own.state().standing).toBe(standing);
  });

  test("must lead past every signed statement", () => {
    const same = { ...skipped, height: 1 };
    expect(() => trustee({ journal: LOCKED }).feed(same)).toThrow();
    expect(() => trustee().feed(same)).not.toThrow();
  });
});
