import {
  backing,
  type Charter,
  decideClaim,
  decideConfirm,
  type SignedVote,
  TX_STATUSES,
  votedUnder,
} from "@quorate/core";
import { nodeAt, tamper, testCluster, valueOf, vote } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { five, QUARANTINE, Scenario, type ScenarioOptions } from "./scenario.ts";

const ready = (options: Partial<ScenarioOptions> = {}): Scenario =>
  five({ threshold: 3, ...options }).agree(0, 1, 2);

const equivocated = (s: Scenario): Scenario => {
  const { nodeId } = nodeAt(s.cluster, 0);
  return s.forge({ violations: new Map([[nodeId, new Set(["DOUBLE_VOTING"] as const)]]) });
};

const flawed = (honest: SignedVote): SignedVote => ({
  vote: honest.vote,
  proof: { ...honest.proof, signature: tamper(honest.proof.signature, 5) },
});

describe("decideClaim", () => {
  it("claims t valid identical votes, with the write-once decision SUBMIT", () => {
    const s = ready();
    expect(s.claim()).toMatchObject({
      kind: "claim",
      value: 1n,
      writes: {
        status: "SUBMITTED",
        decision: { kind: "SUBMIT", value: 1n },
        record: s.snapshot().record,
      },
    });
    expect(s.outcome()).toBe("SUBMITTED 1");
  });

  it("has nothing to do in any other status, and so claims nothing twice", () => {
    const s = ready();
    for (const status of [null, ...TX_STATUSES]) {
      if (status === "THRESHOLD_REACHED") continue;
      s.forge({ status });
      expect(s.claim()).toEqual({ kind: "not-ready" });
    }
  });

  it("counts a vote with a bad signature for nothing", () => {
    const s = ready();
    s.plant(2, flawed(s.vote([2, 1])));
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 2, needed: 3 });
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
  });

  it("counts a vote copied under other nodes' keys once", () => {
    const s = ready();
    const copied = s.vote([0, 1]);
    s.plant(1, copied);
    s.plant(2, copied);
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 1, needed: 3 });
  });

  it("counts a vote from another transaction, epoch or cluster for nothing", () => {
    for (const foreign of [
      vote(ready().cluster, 2, "other", 1),
      vote(testCluster({ trustees: 5, threshold: 3, epoch: 2 }), 2, "tx", 1),
      vote(testCluster({ trustees: 5, threshold: 3, clusterId: "elsewhere" }), 2, "tx", 1),
    ]) {
      expect(ready().plant(2, foreign).claim()).toMatchObject({ kind: "unbacked", validVotes: 2 });
    }
  });

  it("counts what was signed, not what the stored fields say", () => {
    const s = ready();
    const honest = s.vote([2, 1]);
    s.plant(2, { ...honest, vote: { ...honest.vote, value: valueOf(9) } });
    expect(s.claim()).toMatchObject({ kind: "claim", value: 1n });
    const other = ready();
    const against = other.vote([2, 9]);
    other.plant(2, { ...against, vote: { ...against.vote, value: valueOf(1) } });
    expect(other.claim()).toMatchObject({ kind: "unbacked", validVotes: 2 });
  });

  it("does not submit another value than its votes are for", () => {
    const s = ready();
    const snapshot = s.snapshot();
    s.fold.forge({ ...snapshot, record: { ...snapshot.record!, value: valueOf(66) } });
    expect(s.claim()).toMatchObject({ kind: "unbacked" });
    s.fold.forge({ ...snapshot, record: null });
    expect(s.claim()).toMatchObject({ kind: "unbacked" });
  });

  it("sees valid dissent that the status hides, under strict-abort", () => {
    const s = ready();
    s.plant(4, s.vote([4, 2]));
    expect(s.claim()).toEqual({ kind: "dissent" });
  });

  it("lets no forged dissent hold a transaction up", () => {
    const s = ready();
    s.plant(4, flawed(s.vote([4, 2])));
    expect(s.claim()).toMatchObject({ kind: "claim", value: 1n });
  });

  it("takes a recorded equivocator's vote out, and under strict-abort refuses with it", () => {
    for (const [policy, more, expected] of [
      ["strict-abort", [], "dissent"],
      ["strict-abort", [3], "dissent"],
      ["quarantine-and-continue", [], "dissent"],
      ["quarantine-and-continue", [3], "claim"],
    ] as const) {
      const s = ready({ policy }).agree(...more);
      expect(equivocated(s).claim().kind).toBe(expected);
    }
  });

  it("tells a forgery from an equivocator: without t signatures it is unbacked, whoever equivocated", () => {
    const s = ready(QUARANTINE);
    s.plant(2, flawed(s.vote([2, 1])));
    expect(equivocated(s).claim()).toMatchObject({ kind: "unbacked", validVotes: 1 });
  });

  it("claims neither of two values with t votes each", () => {
    const s = new Scenario({ trustees: 4, threshold: 2, policy: "quarantine-and-continue" });
    s.cast([0, 1], [1, 1]);
    s.plant(2, s.vote([2, 2]));
    s.plant(3, s.vote([3, 2]));
    expect(s.claim()).toMatchObject({ kind: "unbacked" });
  });

  it("asks the verifier about every vote that it counts", () => {
    const s = ready();
    const never = (): boolean => false;
    expect(backing(s.snapshot(), s.cluster.set, never)).toMatchObject({ validVotes: 0 });
    expect(decideClaim(s.snapshot(), s.cluster.set, never).kind).toBe("unbacked");
  });
});

describe("votes behind a value that is claimed", () => {
  const VALUE = valueOf(1);
  const under = (s: Scenario, ...counting: readonly Charter[]): Charter | null =>
    votedUnder(s.snapshot(), VALUE, counting, s.cluster.verify);

  it("are t valid ones under one charter that counts", () => {
    const s = ready();
    const { set } = s.cluster;
    expect(under(s, set)).toBe(set);
    expect(under(s)).toBeNull();
    expect(votedUnder(s.snapshot(), valueOf(2), [set], s.cluster.verify)).toBeNull();
    s.plant(2, flawed(s.vote([2, 1])));
    expect(under(s, set)).toBeNull();
  });

  it("are never added up over two charters", () => {
    const s = five({ threshold: 3 });
    const next = testCluster({ trustees: 5, threshold: 3, epoch: 2 });
    s.cast([0, 1], [1, 1]);
    s.plant(2, vote(next, 2, "tx", 1));
    s.plant(3, vote(next, 3, "tx", 1));
    expect(under(s, next.set, s.cluster.set)).toBeNull();
    s.plant(4, vote(next, 4, "tx", 1));
    expect(under(s, s.cluster.set, next.set)).toBe(next.set);
  });

  it("stand against dissent and equivocation that came after the claim", () => {
    const s = ready();
    expect(s.claim().kind).toBe("claim");
    s.cast([3, 2], [4, 2], [0, 2]);
    expect(s.violations()).not.toEqual([]);
    const { set, verify } = s.cluster;
    expect(backing(s.snapshot(), set, verify)).toEqual({ kind: "backed", value: 1n });
    expect(under(s, set)).toBe(set);
    s.plant(1, flawed(s.vote([1, 1])));
    expect(backing(s.snapshot(), set, verify)).toMatchObject({ kind: "unbacked", validVotes: 2 });
  });
});

describe("decideConfirm", () => {
  const chain = { txHash: `0x${"ab".repeat(32)}`, blockNumber: "7" };

  it("confirms what was submitted, with its place in the chain, once", () => {
    const s = ready();
    s.claim();
    expect(s.confirm()).toBe(true);
    expect(s.outcome()).toBe("CONFIRMED 1");
    expect(s.snapshot().record?.chain).toEqual(chain);
    expect(s.confirm()).toBe(false);
  });

  it("confirms nothing in any other status, nor without a record", () => {
    const s = ready();
    for (const status of [null, ...TX_STATUSES])
      expect(decideConfirm({ ...s.snapshot(), status }, chain) !== null).toBe(
        status === "SUBMITTED",
      );
    expect(decideConfirm({ ...s.snapshot(), status: "SUBMITTED", record: null }, chain)).toBeNull();
  });
});
