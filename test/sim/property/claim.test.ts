import {
  backing,
  type Charter,
  decideClaim,
  decideConfirm,
  type SignedVote,
  TX_STATUSES,
  votedUnder,
} from "@quorate/core";
import { tamper, testCluster, valueOf, vote } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { five, ON_CHAIN, type Scenario, type Terms, TX } from "./scenario.ts";

const ready = (terms: Partial<Terms> = {}): Scenario =>
  five({ threshold: 3, ...terms }).agree(0, 1, 2);
const quarantine = (): Scenario => ready({ policy: "quarantine-and-continue" });

const equivocated = (s: Scenario): Scenario =>
  s.forge({ violations: new Map([[s.idOf(0), new Set(["DOUBLE_VOTING"] as const)]]) });

/** Plants a vote with a bad signature. */
function flawed(s: Scenario, node: number, value = 1): Scenario {
  const { vote, proof } = s.vote([node, value]);
  return s.plant(node, { vote, proof: { ...proof, signature: tamper(proof.signature, 5) } });
}

const signed = (node: number, value: number): SignedVote => ready().vote([node, value]);
const other = (changes: object) => testCluster({ trustees: 5, threshold: 3, ...changes });

/** Trustee 2's vote, stored as one for another value. */
function misread(value: number, stored: number): SignedVote {
  const { vote, proof } = signed(2, value);
  return { vote: { ...vote, value: valueOf(stored) }, proof };
}

describe("decideClaim", () => {
  it("claims t valid identical votes, with the write-once decision SUBMIT", () => {
    const s = ready();
    const decision = { kind: "SUBMIT", value: 1n };
    const writes = { status: "SUBMITTED", decision, record: s.snapshot().record };
    expect(s.claim()).toMatchObject({ kind: "claim", value: 1n, writes });
  });

  it("has nothing to do in any other status, and so claims nothing twice", () => {
    for (const status of [null, ...TX_STATUSES].filter((one) => one !== "THRESHOLD_REACHED"))
      expect(ready().forge({ status }).claim()).toEqual({ kind: "not-ready" });
  });

  const copied = signed(0, 1);
  it.each<[string, Scenario, validVotes: number]>([
    ["a vote with a bad signature", flawed(ready(), 2), 2],
    ["a vote copied under other keys", ready().plant(1, copied).plant(2, copied), 1],
    ["a vote from another transaction", ready().plant(2, ready().vote([2, 1], "other")), 2],
    ["a vote from another epoch", ready().plant(2, vote(other({ epoch: 2 }), 2, TX, 1)), 2],
    ["a vote from another cluster", ready().plant(2, vote(other({ clusterId: "a" }), 2, TX, 1)), 2],
    ["a dissent that is stored as consent", ready().plant(2, misread(9, 1)), 2],
    ["a forgery, whoever else equivocated", equivocated(flawed(quarantine(), 2)), 1],
  ])("counts %s for nothing", (_, s, validVotes) => {
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes, needed: 3 });
  });

  const rivals = five({ trustees: 4, threshold: 2, policy: "quarantine-and-continue" }).agree(0, 1);
  for (const node of [2, 3]) rivals.plant(node, rivals.vote([node, 2]));
  it.each<[string, Scenario]>([
    ["another value than its votes are for", ready().forgeRecord({ value: valueOf(66) })],
    ["what has no record", ready().forge({ record: null })],
    ["one of two values with t votes each", rivals],
  ])("does not submit %s", (_, s) => expect(s.claim().kind).toBe("unbacked"));

  it.each<[string, Scenario]>([
    ["valid dissent that the status hides", ready().plant(4, signed(4, 2))],
    ["an equivocator among t", equivocated(ready())],
    ["an equivocator beside t others", equivocated(ready().agree(3))],
    ["an equivocator among t, under quarantine", equivocated(quarantine())],
  ])("sees %s", (_, s) => expect(s.claim()).toEqual({ kind: "dissent" }));

  it.each<[string, Scenario]>([
    ["consent that is stored as dissent", ready().plant(2, misread(1, 9))],
    ["forged dissent", flawed(ready(), 4, 2)],
    ["an equivocator beside t others, under quarantine", equivocated(quarantine().agree(3))],
  ])("is not held up by %s", (_, s) =>
    expect(s.claim()).toMatchObject({ kind: "claim", value: 1n }),
  );

  it("asks the verifier about every vote that it counts", () => {
    const s = ready();
    expect(backing(s.snapshot(), s.cluster.set, () => false)).toMatchObject({ validVotes: 0 });
    expect(decideClaim(s.snapshot(), s.cluster.set, () => false).kind).toBe("unbacked");
  });
});

describe("votes behind a value that is claimed", () => {
  const { set, verify } = ready().cluster;
  const under = (s: Scenario, ...counting: readonly Charter[]): Charter | null =>
    votedUnder(s.snapshot(), valueOf(1), counting, verify);

  it("are t valid ones under one charter that counts", () => {
    expect(under(ready(), set)).toBe(set);
    expect(under(ready())).toBeNull();
    expect(votedUnder(ready().snapshot(), valueOf(2), [set], verify)).toBeNull();
    expect(under(flawed(ready(), 2), set)).toBeNull();
  });

  it("are never added up over two charters", () => {
    const s = five({ threshold: 3 }).agree(0, 1);
    const next = other({ epoch: 2 });
    s.plant(2, vote(next, 2, TX, 1)).plant(3, vote(next, 3, TX, 1));
    expect(under(s, next.set, set)).toBeNull();
    expect(under(s.plant(4, vote(next, 4, TX, 1)), set, next.set)).toBe(next.set);
  });

  it("stand against dissent and equivocation that came after the claim", () => {
    const s = ready();
    expect(s.claim().kind).toBe("claim");
    expect(s.cast([3, 4, 0].map((node) => [node, 2])).writes?.violations).toMatchObject([{}]);
    expect(backing(s.snapshot(), set, verify)).toEqual({ kind: "backed", value: 1n });
    expect(under(s, set)).toBe(set);
    const spoilt = flawed(s, 1).snapshot();
    expect(backing(spoilt, set, verify)).toMatchObject({ kind: "unbacked", validVotes: 2 });
  });
});

it("decideConfirm confirms only what is SUBMITTED, and has a record", () => {
  const confirms = (changes: object) =>
    decideConfirm({ ...ready().snapshot(), ...changes }, ON_CHAIN) !== null;
  expect([null, ...TX_STATUSES].filter((status) => confirms({ status }))).toEqual(["SUBMITTED"]);
  expect(confirms({ status: "SUBMITTED", record: null })).toBe(false);
});
