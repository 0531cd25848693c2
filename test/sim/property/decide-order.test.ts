import type { DissentPolicy, TxStatus, ViolationType } from "@quorate/core";
import { deliveries, type VotingPlan, votingPlans } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { forAll } from "./budget.ts";
import { type Cast, NODES_MAX, POLICIES, Scenario } from "./scenario.ts";

const castsOf = ({ nodes }: VotingPlan): readonly Cast[] =>
  nodes.flatMap(({ values }, node) => values.map((value): Cast => [node, value]));

/** A plan, and one way in which its votes may arrive: what comes together, in order. */
const worlds = votingPlans({ trusteesMax: NODES_MAX }).chain((plan) =>
  fc.tuple(fc.constant(plan), fc.constantFrom(...POLICIES), deliveries(castsOf(plan))),
);

function run(plan: VotingPlan, policy: DissentPolicy, groups: readonly (readonly Cast[])[]) {
  const s = new Scenario({ trustees: plan.nodes.length, threshold: plan.threshold, policy });
  for (const casts of groups) s.cast(casts);
  return s;
}

/** The rules once more, over what was sent and not over what arrived when: so no order can matter. */
function expected({ nodes, threshold }: VotingPlan, policy: DissentPolicy) {
  const single = nodes.flatMap(({ values }) => (values.length === 1 ? values : []));
  const equivocators = nodes.filter(({ values }) => values.length > 1).length;
  const silent = nodes.filter(({ values }) => values.length === 0).length;
  const counts = new Map<number, number>();
  for (const value of single) counts.set(value, (counts.get(value) ?? 0) + 1);
  const winner = [...counts].find(([, count]) => count >= threshold)?.[0] ?? null;
  const best = Math.max(0, ...counts.values());
  const dissent = equivocators > 0 || (winner !== null && counts.size > 1);
  let status: TxStatus | null = null;
  if (silent < nodes.length) {
    if (policy === "strict-abort" && dissent) status = "ABORTED_BYZANTINE";
    else if (winner !== null) status = "THRESHOLD_REACHED";
    else if (nodes.length - silent < Math.min(2, threshold)) status = "COLLECTING";
    else status = best + silent < threshold ? "ABORTED_BYZANTINE" : "COLLECTING";
  }
  const value = status === "THRESHOLD_REACHED" && winner !== null ? BigInt(winner) : null;
  return { status, value, winner };
}

/** Values that t trustees signed, an equivocator's words all counted: a majority that may have been seen for a while. */
const conceivableWinners = ({ nodes, threshold }: VotingPlan): readonly number[] =>
  [1, 2, 3].filter(
    (value) => nodes.filter(({ values }) => values.includes(value)).length >= threshold,
  );

const convicted = (s: Scenario, type: ViolationType): readonly string[] =>
  [...s.snapshot().violations].flatMap(([node, types]) => (types.has(type) ? [node] : [])).sort();

function summary(s: Scenario) {
  const { status, record, violations } = s.snapshot();
  const bans = [...s.fold.bans.values()].map((b) => `${b.nodeId} ${b.reason} ${b.grade}`);
  return { status, value: record?.value ?? null, bans: bans.sort(), violations };
}

describe("decide, over random clusters, votes, orders and groupings", () => {
  it("(a) ends as the rules say of all votes together, in whatever order and groups they came", () =>
    forAll(1_500, worlds, ([plan, policy, groups]) => {
      const { status, value } = expected(plan, policy);
      expect(summary(run(plan, policy, groups))).toMatchObject({ status, value });
    }));

  it("(a) gives two deliveries of the same votes the same bans and violations", async () => {
    const pairs = worlds
      .filter(([plan]) => plan.nodes.every(({ values }) => values.length < 2))
      .chain((world) => fc.tuple(fc.constant(world), deliveries(castsOf(world[0]))));
    await forAll(700, pairs, ([[plan, policy, groups], others]) => {
      expect(summary(run(plan, policy, others))).toEqual(summary(run(plan, policy, groups)));
    });
  });

  // An equivocator's first vote may make a majority that its second unmakes. Whoever dissented from
  // that majority is convicted when it was seen and not when it never stood: t trustees did sign it,
  // and a ban can't be taken back. So beside equivocators the order decides OPINION bans, within these bounds.
  it("(a) convicts every dissenter from the final majority, and none without t signatures against it", () =>
    forAll(700, worlds, ([plan, policy, groups]) => {
      const s = run(plan, policy, groups);
      const { winner } = expected(plan, policy);
      const minority = convicted(s, "MINORITY_VOTE");
      for (const [node, { values }] of plan.nodes.entries()) {
        const against = conceivableWinners(plan).filter((value) => value !== values[0]);
        if (winner !== null && values.length === 1 && values[0] !== winner)
          expect(minority).toContain(s.idOf(node));
        if (values.length === 0 || (values.length === 1 && against.length === 0))
          expect(minority).not.toContain(s.idOf(node));
      }
    }));

  it("(b) the same votes again, all of them, change nothing", () =>
    forAll(300, worlds, fc.integer({ min: 1, max: 3 }), (world, times) => {
      const s = run(...world);
      const before = s.snapshot();
      for (let i = 0; i < times; i++) expect(s.cast(castsOf(world[0])).writes).toBeNull();
      expect(s.snapshot()).toEqual(before);
    }));

  it("(e) gives a PROOF ban to exactly those who signed two values", () =>
    forAll(700, worlds, (world) => {
      const s = run(...world);
      const guilty = world[0].nodes.flatMap((n, i) => (n.values.length > 1 ? [s.idOf(i)] : []));
      const proven = [...s.fold.bans.values()].filter((ban) => ban.grade === "PROOF");
      expect(proven.map((ban) => ban.nodeId).sort()).toEqual(guilty);
      expect(convicted(s, "DOUBLE_VOTING")).toEqual(guilty);
    }));
});
