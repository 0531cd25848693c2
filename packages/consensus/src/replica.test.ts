import { type PeerId, unwrap } from "@quorate/core";
import { describe, expect, test } from "vitest";
import {
  type Block,
  faultsOf,
  hashOf,
  type Packet,
  quorumSizeOf,
  readPacket,
  type Statement,
  signedText,
} from "./messages.ts";
import { type Event, restore, step } from "./replica.ts";
import { type Effect, type Journal, TIMES } from "./state.ts";

// What a liar sends. Twins in the simulator are honest code, and never do that.

const [A, B, C, D] = ["a", "b", "c", "d"] as PeerId[] as [PeerId, PeerId, PeerId, PeerId];
const committee = [A, B, C, D];
const blockBy = (proposer: PeerId, payload = ""): Block => ({
  height: 1,
  parent: "",
  proposer,
  rejoins: [],
  payload,
});
const X = blockBy(C, "x");

function say(
  from: PeerId,
  type: Statement["type"],
  round: number,
  block?: Block,
  prepared = 0,
): Statement {
  const unsigned = { type, height: 1, round, hash: block ? hashOf(block) : "", prepared, from };
  return { ...unsigned, signature: `${from} ${signedText("log", unsigned)}` };
}
const all = (type: Statement["type"], round: number, block?: Block) =>
  [B, C, D].map((from) => say(from, type, round, block));
const bare = (statement: Statement): Packet => ({ kind: "statement", statement, lock: null });

/** Trustee A at height 1. C leads round 1, D round 2, and A round 3. */
function trustee(
  journal: Journal | null = { height: 1, statements: [], proposal: null, lock: null },
  recalledBy = [B, C],
) {
  let state = restore({
    log: "log",
    self: A,
    nonce: "n",
    journal,
    height: 1,
    parent: "",
    committee,
  });
  const effects: Effect[] = [];
  const feed = (event: Event, nowMs = 0): void => {
    const before = structuredClone(state);
    const done = step(state, event, {
      nowMs,
      sign: (text) => `${A} ${text}`,
      verify: (signer, text, signature) => signature === `${signer} ${text}`,
      isConnected: () => true,
      hasWork: () => false,
      payload: () => "own",
      isValid: ({ payload }) => payload !== "bad",
    });
    expect(state).toEqual(before);
    state = done.state;
    effects.push(...done.effects);
  };
  const hear = (from: PeerId, packet: Packet): void => feed({ kind: "packet", from, packet });
  for (const from of recalledBy)
    hear(from, { kind: "recall", nonce: "n", height: 1, newest: null });
  const signed = () => state.journal?.statements.map(({ type, round }) => `${type} ${round}`);
  const ofKind = <K extends Effect["kind"]>(kind: K) =>
    effects.filter((one): one is Effect & { kind: K } => one.kind === kind);
  return { feed, hear, signed, effects, ofKind, state: () => state };
}

test("two quorums share an honest trustee, and the honest ones are a quorum", () => {
  for (let n = 1; n <= 100; n++) {
    expect(2 * quorumSizeOf(n) - n).toBeGreaterThan(faultsOf(n));
    expect(quorumSizeOf(n)).toBeLessThanOrEqual(n - faultsOf(n));
  }
});

describe("a proposal", () => {
  const Y = blockBy(D, "y");
  const locked = [say(B, "CHANGE", 2, X, 1), ...all("CHANGE", 2).slice(1)];
  const twoLocks = [say(B, "CHANGE", 6, X, 1), say(C, "CHANGE", 6, Y, 2), say(D, "CHANGE", 6)];
  const of = (
    from: PeerId,
    round: number,
    block: Block,
    changes: Statement[] = [],
    prepares: Statement[] = [],
  ) =>
    ({
      kind: "proposal",
      statement: say(from, "PREPARE", round, block),
      block,
      changes,
      prepares,
    }) as const;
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
    const after = trustee(before.ofKind("persist").at(-1).journal);
    for (const from of [B, C]) after.hear(from, bare(say(from, "CHANGE", 2)));
    expect(after.state().journal.statements).toContainEqual(say(A, "CHANGE", 2, X, 1));
  });

  test("waits after a start until c − 1 peers have told what this trustee signed last", () => {
    const { hear, signed } = trustee(undefined, [B]);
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
  const head = { kind: "head", height: 9, wants: false, standing: "signing", nonce: "" } as const;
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
    for (const from of [D, B]) own.hear(from, head);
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
    for (const from of [D, B]) own.hear(from, head);
    for (const height of [0, 9]) hear(D, { ...head, height }, TIMES.fetch - 100);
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

test("a packet is read only in its own shape", () => {
  expect(unwrap(readPacket({ kind: "fetch", height: 3, more: 1 }, ""))).toEqual({
    kind: "fetch",
    height: 3,
  });
  const wrong = [
    null,
    { kind: "constructor" },
    { kind: "fetch", height: -1 },
    { kind: "finals", finals: [{}] },
  ];
  expect(wrong.filter((one) => readPacket(one, "").ok)).toEqual([]);
});
