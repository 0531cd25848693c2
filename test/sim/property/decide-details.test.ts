import {
  parseNodeId,
  TX_STATUSES,
  unwrap,
  verifyEvidence,
  voteToJson,
  withClaim,
} from "@quorate/core";
import { onlySet, type TestCluster, testCluster, valueOf, vote } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { five, outcomesOf, type Scenario, TX } from "./scenario.ts";
import { play } from "./transcript.ts";

// What a transcript of decide-rules.test.ts can't say.

function submitted(): Scenario {
  const s = five().agree(0, 1, 2, 3);
  expect(s.claim().kind).toBe("claim");
  return s;
}

describe("decide", () => {
  it("takes the same value signed at another time for the same vote", () => {
    const s = five().agree(0);
    expect(outcomesOf(s.decide({ votes: [vote(s.cluster, 0, TX, 1, 5)] }))).toEqual(["DUPLICATE"]);
  });

  it("names exactly t of the majority in its evidence", () => {
    const s = five({ trustees: 7 }).agree(0, 1, 2, 3, 4, 5);
    play(s, "6=2 → ABORTED_BYZANTINE MINORITY_VOTE; 6 MINORITY_VOTE OPINION");
    expect(s.fold.violations[0]?.evidence).toMatchObject({
      threshold: 4,
      majority: [{}, {}, {}, {}],
    });
  });

  it("has no evidence against a dissenter where t is at most half of N", () => {
    const s = five({ trustees: 4, threshold: 2 });
    const json = (node: number, value: number) =>
      voteToJson(s.vote([node, value]), s.vote([node, value]).peerId);
    const votes = { vote: json(2, 2), majority: [json(0, 1), json(1, 1)] };
    const evidence = { type: "MINORITY_VOTE", threshold: 2, ...votes } as const;
    const { set, verify } = s.cluster;
    const error = "2 of 4 trustees are no majority";
    expect(verifyEvidence(evidence, onlySet(set), verify)).toMatchObject({ error });
  });

  it("does not wait for a trustee that was banned when the transaction opened", () => {
    const s = five({ threshold: 3 });
    play(s, "@a 4=1 4=2 → ABORTED_BYZANTINE DOUBLE_VOTING; EQUIVOCATION; 4 DOUBLE_VOTING PROOF");
    const { record } = s.agree(0, 1, 2, 3).snapshot();
    expect(record).toMatchObject({ excluded: ["node-005"], unanimous: true });
  });

  it("lets no vote of an excluded trustee stand for one that is missing", () => {
    const s = five({ threshold: 3 });
    play(s, "@a 0=1 1=1 2=1 4=2 → ABORTED_BYZANTINE MINORITY_VOTE; 4 MINORITY_VOTE OPINION");
    // The ban ends while the transaction is open.
    s.agree(0, 1).fold.bans.clear();
    const { record } = s.agree(2, 4).snapshot();
    expect(record).toMatchObject({ excluded: ["node-005"], unanimous: false });
    play(s, "3=1 → THRESHOLD_REACHED 1 by all");
  });

  it("keeps the time at which the threshold was first reached", () => {
    const s = five();
    for (const node of [0, 1, 2, 3, 4]) s.cast([[node, 1]], { nowMs: node < 4 ? 100 : 200 });
    const times = { openedAtMs: 100, thresholdAtMs: 100, deadlineAtMs: 30_100 };
    expect(s.snapshot().record).toMatchObject(times);
    expect(five({ threshold: 3 }).agree(0, 1).snapshot().record?.deadlineAtMs).toBeNull();
  });

  it("loses the threshold with an equivocator's vote, and reaches it again with another's", () => {
    const s = five({ policy: "quarantine-and-continue" }).agree(0, 1, 2, 3);
    play(
      s,
      "3=2 → COLLECTING; EQUIVOCATION; 3 DOUBLE_VOTING PROOF \n claim → COLLECTING; not-ready",
    );
    expect(s.snapshot().record).toMatchObject({ value: null, thresholdAtMs: null });
    s.cast([[4, 1]], { nowMs: 99 });
    expect([s.outcome(), s.snapshot().record?.thresholdAtMs]).toEqual(["THRESHOLD_REACHED 1", 99]);
    play(s, "claim → SUBMITTED 1");
  });

  it("bans no trustee, however often it is silent", () => {
    const s = five();
    for (let i = 0; i < 20; i++)
      play(s, `@t${i} 0=1 1=1 2=1 3=1 deadline → THRESHOLD_REACHED 1; 4 SILENT_FAILURE; absent 4`);
  });

  it("blames no trustee when the tally was in trouble meanwhile, and reports an outage", () => {
    const s = five().agree(0, 1, 2, 3);
    const sweep = { nowMs: 30_000, deadlinePassed: true };
    const writes = { record: { absent: ["node-005"] }, violations: [], bans: [] };
    expect(s.decide({ ...sweep, storeTrouble: true })).toMatchObject({ outage: true, writes });
    expect(s.decide(sweep)).toMatchObject({ outage: false, writes: { violations: [{}] } });
  });

  it("stops the program when the caller mixed transactions or charters up", () => {
    const s = five().agree(0);
    const votes = [s.vote([0, 1], "other")];
    expect(() => s.decide({ votes })).toThrow("judged in its own transaction");
    const { set } = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
    expect(() => s.decide({}, s.snapshot(), set)).toThrow("the set is the transaction's");
  });

  it("gives the same decision for the same input, and never changes its snapshot", () => {
    const s = five().agree(0);
    s.cast([[1, 2]]);
    const before = structuredClone(s.snapshot());
    const votes = [s.vote([0, 3]), s.vote([2, 1]), s.vote([3, 1]), s.vote([4, 1])];
    expect(s.decide({ votes, nowMs: 5 })).toEqual(s.decide({ votes, nowMs: 5 }));
    expect(s.snapshot()).toEqual(before);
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
});

describe("a vote of another epoch", () => {
  const next = testCluster({ trustees: 5, threshold: 4, epoch: 2 });
  const newKeys = testCluster({ trustees: 5, threshold: 4, epoch: 2, seed: 2 });

  it("for another value is an equivocation, which the charters of both epochs prove", () => {
    const s = five().agree(0);
    expect(outcomesOf(s.cast([], { votes: [vote(next, 0, TX, 2)] }))).toEqual(["EQUIVOCATION"]);
    expect(s.outcome()).toBe("ABORTED_BYZANTINE DOUBLE_VOTING");
    const [ban, ...more] = s.fold.bans.values();
    expect([ban?.reason, ban?.grade, more]).toEqual(["DOUBLE_VOTING", "PROOF", []]);
    const under = (...all: TestCluster[]) =>
      verifyEvidence(ban!.evidence, new Map(all.map(({ set }) => [set.epoch, set])), next.verify);
    const sentence = "node-001 signed two votes for tx in epochs 1 and 2: 1 and 2.";
    const finding = { nodeId: "node-001", peerId: next.nodes[0]?.peerId, txId: TX, sentence };
    expect(unwrap(under(s.cluster, next))).toEqual(finding);
    // Two keys under one name are two signers.
    for (const some of [[s.cluster], [next], [s.cluster, newKeys]])
      expect(under(...some).ok).toBe(false);
  });

  it.each([
    ["for the same value", vote(next, 0, TX, 1)],
    ["by another key under the same name", vote(newKeys, 0, TX, 2)],
    ["or of a rival charter", vote(testCluster({ trustees: 6, threshold: 4 }), 5, TX, 1)],
  ])("%s is refused alone, and held against no trustee", (_, late) => {
    for (const s of [five(), five().agree(0)]) {
      const decision = s.decide({ votes: [late, s.vote([1, 1])] });
      expect(outcomesOf(decision)).toEqual(["WRONG_EPOCH", "RECORDED"]);
      expect(decision.writes).toMatchObject({ violations: [], bans: [] });
    }
  });
});

describe("a claim", () => {
  it.each(TX_STATUSES)("stands under a forged status: %s", (status) => {
    const s = submitted().forge({ status, decision: null });
    const stands = status === "CONFIRMED" ? status : "SUBMITTED";
    expect(withClaim(s.snapshot()).status).toBe(stands);
    play(s, `4=2 → ${stands} 1; 4 MINORITY_VOTE OPINION`);
    play(s, `0=2 → ${stands} 1; EQUIVOCATION; 0 DOUBLE_VOTING PROOF`);
    play(s, `deadline → ${stands} 1; absent none`);
    expect([...s.fold.decisions.values()]).toEqual([{ kind: "SUBMIT", value: 1n }]);
  });

  it("is not made again, and can be confirmed, after somebody took its status back", () => {
    const s = submitted().forge({ status: "THRESHOLD_REACHED", decision: null });
    play(s, "claim → THRESHOLD_REACHED 1; not-ready \n confirm → CONFIRMED 1");
  });

  it("changes nothing where there is none", () => {
    const snapshot = five().agree(0).snapshot();
    expect(withClaim(snapshot)).toBe(snapshot);
  });
});

describe("a snapshot that somebody forged", () => {
  it("with a threshold and no votes is healed to COLLECTING, and never claimed", () => {
    const s = five().forge({ status: "THRESHOLD_REACHED" });
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 0, needed: 4 });
    play(s, "0=1 → COLLECTING");
  });

  it("with a threshold and a record of its own is not claimed either", () => {
    const s = five().agree(0).forge({ status: "THRESHOLD_REACHED" });
    s.forgeRecord({ value: valueOf(66), unanimous: true, thresholdAtMs: 0 });
    expect(s.claim()).toEqual({ kind: "unbacked", validVotes: 1, needed: 4 });
    // A repeated vote is enough for the next commit to notice.
    play(s, "0=1 → COLLECTING; DUPLICATE");
  });

  it.each(["COLLECTING", "THRESHOLD_REACHED"] as const)(
    "as %s without votes has no deadline",
    (status) => {
      play(five().forge({ status }), `deadline → ${status}; no write`);
    },
  );

  it("with a vote under the name of no trustee counts it for nothing", () => {
    const s = five({ threshold: 3 }).agree(0, 1);
    const stranger = vote(testCluster({ trustees: 6, threshold: 3 }), 5, TX, 1);
    s.forge({ votes: new Map(s.snapshot().votes).set(stranger.vote.nodeId, stranger) });
    play(s, "2=2 → COLLECTING \n 3=1 → ABORTED_BYZANTINE MINORITY_VOTE; 2 MINORITY_VOTE OPINION");
    expect(s.fold.count(TX, valueOf(1))).toBe(3);
  });

  it("with a violation under a stranger's name gets no offender", () => {
    const stranger = unwrap(parseNodeId("stranger"));
    const violations = new Map([[stranger, new Set(["MINORITY_VOTE"] as const)]]);
    expect(submitted().forge({ violations }).agree(4).snapshot().record?.offenders).toEqual([]);
  });

  it("with trustees that are called excluded still waits for them", () => {
    const s = five().agree(0);
    s.forgeRecord({ excluded: [2, 3, 4].map((node) => s.idOf(node)) });
    play(s.agree(1).agree(2), "3=1 → THRESHOLD_REACHED 1");
  });

  it("with other times is judged by the charter's rules", () => {
    const s = five().agree(0, 1, 2, 3).forgeRecord({ openedAtMs: 9, deadlineAtMs: 9 });
    play(s, "0=1 → THRESHOLD_REACHED 1; DUPLICATE; no write");
    play(s, "deadline → THRESHOLD_REACHED 1; 4 SILENT_FAILURE; absent 4");
  });
});
