import { openFrame, type SignedVote, signFrame, TX_STATUSES, unwrap } from "@quorate/core";
import { nodeAt, tamper, testCluster, unsignedVote, valueOf } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { forAll } from "./budget.ts";
import { type Cast, five, NODES_MAX, outcomesOf, POLICIES, Scenario, TX } from "./scenario.ts";
import { play } from "./transcript.ts";

const of = fc.constantFrom;
const STRANGER = nodeAt(testCluster({ trustees: 1, threshold: 1, seed: 9 }), 0);
/** Honest trustees vote 1. */
const LIE = 2;

/** What somebody who can write to the store, but has not the trustee's key, can put in its place. */
const FORGERIES: Readonly<Record<string, (s: Scenario, node: number) => SignedVote>> = {
  "a tampered signature": (s, node) => {
    const { vote, proof } = s.vote([node, LIE]);
    return { vote, proof: { ...proof, signature: tamper(proof.signature, 7) } };
  },
  "another key's signature": ({ cluster }, node) => {
    const vote = unsignedVote(cluster, node, { txId: TX, value: LIE });
    const frame = signFrame([vote], (message) => STRANGER.signer.sign(message));
    return unwrap(openFrame(frame)).votes[0]!;
  },
  "its vote on another transaction": (s, node) => {
    const { vote, proof } = s.vote([node, LIE], "tx-other");
    return { vote: { ...vote, txId: TX }, proof };
  },
  "its vote with another value written beside it": (s, node) => {
    const { vote, proof } = s.vote([node, 1]);
    return { vote: { ...vote, value: valueOf(LIE) }, proof };
  },
};

describe.each(Object.entries(FORGERIES))("a vote that is forged by %s", (_, forgery) => {
  const forged = (...nodes: readonly number[]): Scenario => {
    const s = five({ threshold: 3, policy: "quarantine-and-continue" });
    for (const node of nodes) s.plant(node, forgery(s, node));
    return s.forge({ status: "COLLECTING" });
  };
  const withLiar = (s: Scenario): Scenario => s.plant(4, s.vote([4, LIE]));

  it("does not make the trustee's own vote a second one", () => {
    const decision = forged(0).cast([[0, 1]]);
    expect(outcomesOf(decision)).toEqual(["RECORDED"]);
    expect(decision.writes?.counts.get(valueOf(LIE))).toBe(0);
    expect(decision.writes?.violations).toEqual([]);
  });

  it("does not make its trustee a minority voter, nor shield a real one", () => {
    play(forged(0), "1=1 2=1 3=1 → THRESHOLD_REACHED 1");
    play(withLiar(forged(0)), "1=1 2=1 3=1 → THRESHOLD_REACHED 1; 4 MINORITY_VOTE OPINION");
  });

  it("is no part of a majority that anybody is accused by", () => {
    // Three for the lie, two of them forged, and the only honest vote would be the dissent.
    play(withLiar(forged(0, 1)), "2=1 → COLLECTING");
  });
});

it("while fewer than t lie, no forgery gets an honest trustee accused of anything but silence", async () => {
  const place = of("absent", "genuine", "genuine", ...Object.keys(FORGERIES));
  const worlds = fc.integer({ min: 2, max: NODES_MAX }).chain((trustees) =>
    fc.integer({ min: Math.floor(trustees / 2) + 1, max: trustees }).chain((threshold) =>
      fc.record({
        terms: fc.record({
          trustees: of(trustees),
          threshold: of(threshold),
          policy: of(...POLICIES),
        }),
        // The first ones are honest.
        honest: fc.nat(threshold - 1).map((liars) => trustees - liars),
        places: fc.array(place, { minLength: trustees, maxLength: trustees }),
        status: of(null, ...TX_STATUSES),
        value: of(null, valueOf(1), valueOf(LIE)),
        late: fc.array(fc.tuple(fc.nat(trustees - 1), fc.boolean()), { maxLength: 6 }),
        deadlinePassed: fc.boolean(),
      }),
    ),
  );
  await forAll(1_000, worlds, ({ terms, honest, places, status, value, late, deadlinePassed }) => {
    const castOf = (node: number, lies: boolean): Cast => [node, node >= honest && lies ? LIE : 1];
    // A record as a real commit would have left it, or one with a forged value.
    const record = { ...new Scenario(terms).agree(0).snapshot().record!, value };
    const s = new Scenario(terms).forge({ status, record });
    for (const [node, kind] of places.entries())
      if (kind !== "absent")
        s.plant(node, FORGERIES[kind]?.(s, node) ?? s.vote(castOf(node, node % 2 === 0)));
    const casts = late.map((one) => castOf(...one));
    s.cast(casts, { deadlinePassed, nowMs: 1_000 });
    const liars = s.cluster.nodes.slice(honest).map(({ nodeId }) => nodeId);
    for (const { type, nodeId, evidence } of s.fold.violations) {
      if (type === "SILENT_FAILURE") continue;
      expect(liars).toContain(nodeId);
      expect(s.convicted(evidence)).toBe(nodeId);
    }
  });
});

it("what a stored record says of rules and times changes no decision", async () => {
  const casts = (minLength: number) =>
    fc.array(fc.tuple(fc.nat(4), of(1, 1, 2)), { minLength, maxLength: 5 });
  const [policy, ms] = [of(...POLICIES), fc.nat()];
  const lies = fc.record({
    policy,
    settleMs: ms,
    deadlineMs: ms,
    openedAtMs: ms,
    deadlineAtMs: ms,
  });
  await forAll(
    300,
    policy,
    casts(1),
    casts(0),
    lies,
    fc.boolean(),
    (policy, before, late, lie, due) => {
      const s = five({ threshold: 3, policy });
      s.cast(before);
      const input = { votes: late.map((cast) => s.vote(cast)), nowMs: 1, deadlinePassed: due };
      const decided = () => {
        const { writes, outcomes } = s.decide(input);
        return {
          outcomes,
          status: writes?.status,
          decision: writes?.decision,
          value: (writes?.record ?? s.snapshot().record)?.value,
          convicted: writes?.violations.map(({ nodeId, type }) => [nodeId, type]),
          banned: writes?.bans.map(({ nodeId, reason }) => [nodeId, reason]),
        };
      };
      const truly = decided();
      s.forgeRecord(lie);
      expect(decided()).toEqual(truly);
    },
  );
});
