import { TX_STATUSES, withClaim } from "@quorate/core";
import { testCluster, valueOf, vote } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { five, outcomesOf, QUARANTINE, Scenario } from "./scenario.ts";

describe("[rule 6] votes that may not count", () => {
  it("of a trustee banned for something else are refused, and the transaction goes on", () => {
    const s = five();
    s.castIn("earlier", [4, 1], [4, 2]);
    expect(outcomesOf(s.cast([4, 9], [0, 1]))).toEqual(["BANNED", "RECORDED"]);
    expect(s.snapshot().votes.size).toBe(1);
    expect(s.outcome()).toBe("COLLECTING");
  });

  it("alone open nothing", () => {
    const s = five();
    s.castIn("earlier", [4, 1], [4, 2]);
    expect(s.cast([4, 9]).writes).toBeNull();
    expect(s.outcome()).toBe("-");
  });

  it("of a trustee under an OPINION ban still prove its equivocation, and make the ban a PROOF", () => {
    const s = five();
    // Its vote in "tx" is recorded, then it is banned for its dissent elsewhere.
    s.cast([4, 1]);
    s.castIn("a", [0, 1], [1, 1], [2, 1], [3, 1], [4, 2]);
    expect(s.bans()).toEqual(["4 MINORITY_VOTE OPINION"]);
    expect(outcomesOf(s.cast([4, 2]))).toEqual(["EQUIVOCATION"]);
    expect(s.bans()).toEqual(["4 DOUBLE_VOTING PROOF"]);
    expect(s.evidenceHolds()).toBe(true);
  });

  it("never weaken a PROOF ban: later dissent or equivocation is recorded without another ban", () => {
    const s = five();
    s.cast([4, 2]);
    s.castIn("other", [4, 1], [4, 2]);
    const before = [...s.fold.bans.values()];
    s.cast([0, 1], [1, 1], [2, 1], [3, 1]);
    expect(s.violations()).toEqual(["4 DOUBLE_VOTING", "4 MINORITY_VOTE"]);
    expect([...s.fold.bans.values()]).toEqual(before);
  });

  it("of another epoch or of a rival charter are refused, one by one", () => {
    const s = five();
    const elsewhere = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
    const larger = testCluster({ trustees: 6, threshold: 4 });
    const votes = [vote(elsewhere, 0, "tx", 1), vote(larger, 5, "tx", 1), s.vote([0, 1])];
    expect(outcomesOf(s.decide({ votes }))).toEqual(["WRONG_EPOCH", "WRONG_EPOCH", "RECORDED"]);
  });

  it("are a bug when they are another transaction's", () => {
    const s = five();
    expect(() => s.fold.commit(s.tx, { votes: [s.vote([0, 1], "other")] })).toThrow(
      "judged in its own transaction",
    );
  });
});

describe("[R6] quarantine-and-continue", () => {
  it("sets a dissenter aside and goes on with t identical votes", () => {
    const s = five(QUARANTINE);
    s.cast([4, 2], [0, 1], [1, 1], [2, 1], [3, 1]);
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
    expect(s.bans()).toEqual(["4 MINORITY_VOTE OPINION"]);
    expect(s.snapshot().record?.offenders).toEqual(["node-005"]);
    expect(s.claim()).toMatchObject({ kind: "claim", value: 1n });
  });

  it("loses the threshold with an equivocator's vote, and reaches it again with another's", () => {
    const s = five(QUARANTINE).agree(0, 1, 2, 3);
    s.cast([3, 2]);
    expect(s.outcome()).toBe("COLLECTING");
    expect(s.snapshot().record).toMatchObject({ value: null, thresholdAtMs: null });
    expect(s.claim().kind).toBe("not-ready");
    s.fold.commit(s.tx, { votes: [s.vote([4, 1])], nowMs: 99 });
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
    expect(s.snapshot().record?.thresholdAtMs).toBe(99);
    expect(s.claim().kind).toBe("claim");
  });

  it("counts an equivocator's word for nothing, though it is in the counters", () => {
    const s = five({ threshold: 3, ...QUARANTINE });
    s.cast([0, 1], [0, 2], [1, 1], [2, 1]);
    expect(s.outcome()).toBe("COLLECTING");
    expect(s.fold.count(s.tx, valueOf(1))).toBe(3);
    s.cast([3, 1]);
    expect(s.outcome()).toBe("THRESHOLD_REACHED 1");
  });
});

function submitted(): Scenario {
  const s = five().agree(0, 1, 2, 3);
  expect(s.claim().kind).toBe("claim");
  return s;
}

describe("[spec §6] once the outcome is settled", () => {
  it("late votes for the value are recorded, nothing else changes", () => {
    const s = submitted();
    s.cast([4, 1]);
    expect(s.outcome()).toBe("SUBMITTED 1");
    expect(s.snapshot().votes.size).toBe(5);
    expect(s.fold.count(s.tx, valueOf(1))).toBe(5);
  });

  it.each(["SUBMITTED", "CONFIRMED"])("late dissent in %s only convicts", (status) => {
    const s = submitted();
    if (status === "CONFIRMED") expect(s.confirm()).toBe(true);
    s.cast([4, 2]);
    expect(s.outcome()).toBe(`${status} 1`);
    expect(s.bans()).toEqual(["4 MINORITY_VOTE OPINION"]);
    expect(s.snapshot().record?.offenders).toEqual(["node-005"]);
    expect(s.fold.decisions.get(s.tx)).toEqual({ kind: "SUBMIT", value: 1n });
    expect(s.snapshot().record?.chain).toEqual(
      status === "CONFIRMED" ? { txHash: `0x${"ab".repeat(32)}`, blockNumber: "7" } : null,
    );
  });

  it.each(["SUBMITTED", "CONFIRMED"])("a late double vote in %s only convicts", (status) => {
    const s = submitted();
    if (status === "CONFIRMED") s.confirm();
    s.cast([0, 2]);
    expect(s.outcome()).toBe(`${status} 1`);
    expect(s.bans()).toEqual(["0 DOUBLE_VOTING PROOF"]);
    // One of the t has gone, so the remaining three prove no majority against node 4.
    s.cast([4, 2]);
    expect(s.bans()).toEqual(["0 DOUBLE_VOTING PROOF"]);
    expect(s.evidenceHolds()).toBe(true);
  });

  it("late votes after an abort are recorded and judged, and the abort's reason stays", () => {
    const s = five();
    s.cast([0, 1], [0, 2]);
    s.cast([1, 1], [2, 1], [3, 1], [4, 1]);
    expect(s.outcome()).toBe("ABORTED_BYZANTINE DOUBLE_VOTING");
    expect(s.snapshot().votes.size).toBe(5);
    s.cast([4, 2]);
    expect(s.outcome()).toBe("ABORTED_BYZANTINE DOUBLE_VOTING");
    expect(s.bans()).toEqual(["0 DOUBLE_VOTING PROOF", "4 DOUBLE_VOTING PROOF"]);
    expect([...s.fold.decisions.values()]).toEqual([{ kind: "ABORT", reason: "DOUBLE_VOTING" }]);
  });

  it("late dissent after an abort is convicted when a majority forms", () => {
    const s = five({ threshold: 3 });
    s.cast([0, 1], [0, 2], [1, 1], [2, 1], [4, 2]);
    expect(s.bans()).toEqual(["0 DOUBLE_VOTING PROOF"]);
    s.cast([3, 1]);
    expect(s.outcome()).toBe("ABORTED_BYZANTINE DOUBLE_VOTING");
    expect(s.bans()).toEqual(["0 DOUBLE_VOTING PROOF", "4 MINORITY_VOTE OPINION"]);
  });

  it("the deadline of a submitted transaction still judges silence", () => {
    const s = submitted();
    s.deadline();
    expect(s.outcome()).toBe("SUBMITTED 1");
    expect(s.absent()).toEqual([4]);
    expect(s.violations()).toEqual(["4 SILENT_FAILURE"]);
  });
});

describe("a claim", () => {
  it.each(TX_STATUSES)("stands under a forged status: %s", (status) => {
    const s = submitted().forge({ status, decision: null });
    expect(withClaim(s.snapshot()).status).toBe(status === "CONFIRMED" ? status : "SUBMITTED");
    s.cast([4, 2]);
    expect(s.snapshot().status).toBe(status === "CONFIRMED" ? status : "SUBMITTED");
    expect(s.bans()).toEqual(["4 MINORITY_VOTE OPINION"]);
    s.cast([0, 2]);
    s.deadline();
    expect(s.outcome()).toBe(`${status === "CONFIRMED" ? status : "SUBMITTED"} 1`);
    expect([...s.fold.decisions.values()]).toEqual([{ kind: "SUBMIT", value: 1n }]);
  });

  it("is not made again, and can be confirmed, after somebody took its status back", () => {
    const s = submitted().forge({ status: "THRESHOLD_REACHED", decision: null });
    expect(s.claim()).toEqual({ kind: "not-ready" });
    expect(s.confirm()).toBe(true);
    expect(s.outcome()).toBe("CONFIRMED 1");
  });

  it("changes nothing where there is none", () => {
    const s = five().agree(0);
    expect(withClaim(s.snapshot())).toBe(s.snapshot());
  });
});

describe("a snapshot that somebody forged", () => {
  it("with a threshold and no votes is healed to COLLECTING, and never claimed", () => {
    const s = five();
    s.forge({ status: "THRESHOLD_REACHED" });
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 0, needed: 4 });
    s.cast([0, 1]);
    expect(s.outcome()).toBe("COLLECTING");
  });

  it("with a threshold and a record of its own is not claimed either", () => {
    const s = five().agree(0);
    const { record } = s.snapshot();
    s.forge({
      status: "THRESHOLD_REACHED",
      record: { ...record!, value: valueOf(66), unanimous: true, thresholdAtMs: 0 },
    });
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 1, needed: 4 });
    // A repeated vote is enough for the next commit to notice.
    s.cast([0, 1]);
    expect(s.outcome()).toBe("COLLECTING");
    expect(s.snapshot().record).toMatchObject({ value: null, unanimous: false });
  });

  it("with a vote under the name of no trustee counts it for nothing, and judges nobody by it", () => {
    const s = five({ threshold: 3 }).agree(0, 1);
    const stranger = vote(testCluster({ trustees: 6, threshold: 3 }), 5, "tx", 1);
    s.forge({ votes: new Map(s.snapshot().votes).set(stranger.vote.nodeId, stranger) });
    s.cast([2, 2]);
    expect(s.outcome()).toBe("COLLECTING");
    s.cast([3, 1]);
    expect(s.bans()).toEqual(["2 MINORITY_VOTE OPINION"]);
    expect(s.fold.count(s.tx, valueOf(1))).toBe(3);
  });

  it("of an epoch that is not the set's stops the program: the caller mixed sets up", () => {
    const s = five().agree(0);
    const { set } = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
    expect(() => s.decide({}, s.snapshot(), set)).toThrow("the set is the transaction's");
  });

  it("is never mutated by a decision", () => {
    const s = five();
    s.cast([0, 1], [1, 2]);
    const before = structuredClone([...s.snapshot().votes]);
    const snapshot = s.snapshot();
    s.cast([0, 3], [2, 1], [3, 1], [4, 1]);
    expect([...snapshot.votes]).toEqual(before);
    expect([snapshot.status, snapshot.violations.size]).toEqual(["COLLECTING", 0]);
  });
});

describe("decide", () => {
  it("gives every node the same decision for the same input", () => {
    const s = five();
    const votes = [s.vote([0, 1]), s.vote([4, 2]), s.vote([1, 1])];
    expect(s.decide({ votes, nowMs: 5 })).toEqual(s.decide({ votes, nowMs: 5 }));
  });

  it("takes nothing from votes on an archived transaction, whatever else is asked of it", () => {
    const s = submitted();
    s.confirm();
    const bare = { ...s.snapshot(), votes: new Map() };
    const input = { votes: [s.vote([4, 8]), s.vote([4, 1])], deadlinePassed: true };
    expect(s.decide(input).writes).not.toBeNull();
    const outcomes = [{ kind: "ARCHIVED" }, { kind: "ARCHIVED" }];
    for (const left of [bare, { ...bare, status: null, record: null, claim: null }])
      expect(s.decide(input, left)).toEqual({ outcomes, writes: null, outage: false, more: false });
  });

  it("lets silence end nothing that nobody has voted on, whatever its status", () => {
    for (const status of ["COLLECTING", "THRESHOLD_REACHED"] as const)
      expect(five().forge({ status }).deadline().writes).toBeNull();
  });
});
