import { describe, expect, it } from "vitest";
import type { Evidence } from "./evidence.ts";
import { deviations } from "./judge.ts";
import { chooseScenarios } from "./run-demo.ts";
import { SCENARIOS, type Scenario } from "./scenarios.ts";

/** The evidence that a scenario leaves when all went as it must. */
function evidenceOf({ expected }: Scenario): Evidence {
  const events = expected.onChain === null ? 0 : 1;
  const etcd = {
    status: expected.status,
    value: expected.onChain,
    reason: expected.reason,
    counts: expected.votes,
    votes: expected.votes,
    voters: [],
    banned: [...expected.banned],
    violations: [...expected.violations],
    threshold: "4",
    totalNodes: "5",
    keys: 20,
  };
  return {
    chain: { value: expected.onChain, txHash: null, events, eventsOfAll: events },
    etcd,
    tally: etcd,
    others: [],
    postgres: {
      voteHistory: Object.values(expected.votes).reduce((sum, n) => sum + n, 0),
      byzantineViolations: expected.violations.length,
      blockchainSubmission: expected.status,
    },
  };
}

describe("the demo's judge", () => {
  it.each(SCENARIOS)("accepts what $name must leave, and what no other outcome leaves", (one) => {
    const accepted = SCENARIOS.filter(
      (other) => deviations(one.expected, evidenceOf(other)).length === 0,
    );
    // Some scenarios share their outcome.
    const outcomeOf = ({ expected }: Scenario) => JSON.stringify({ ...expected, words: "" });
    expect(accepted).toEqual(SCENARIOS.filter((other) => outcomeOf(other) === outcomeOf(one)));
  });

  it.each<[string, Exclude<keyof Evidence, "others">, object]>([
    ["contract's value", "chain", { value: "1" }],
    ["events for this transaction", "chain", { events: 1 }],
    ["events at all", "chain", { eventsOfAll: 1 }],
    ["status", "tally", { status: "CONFIRMED" }],
    ["decided value", "tally", { value: "1" }],
    ["abort reason", "tally", { reason: null }],
    ["recorded votes", "tally", { votes: { "1": 4 } }],
    ["vote counters", "etcd", { counts: { "1": 4, "2": 2 } }],
    ["banned", "tally", { banned: [] }],
    ["violations", "tally", { violations: ["DOUBLE_VOTING"] }],
    ["threshold", "etcd", { threshold: "3" }],
    ["total_nodes", "etcd", { totalNodes: null }],
    ["vote_history", "postgres", { voteHistory: 4 }],
    ["byzantine_violations", "postgres", { byzantineViolations: 0 }],
    ["blockchain_submissions", "postgres", { blockchainSubmission: "PENDING" }],
  ])("finds a deviation in %s alone", (what, store, change) => {
    const scenario = chooseScenarios("minority-late")[0]!;
    const good = evidenceOf(scenario);
    const spoiled = { ...good, [store]: { ...good[store], ...change } };
    expect(deviations(scenario.expected, spoiled)).toEqual([expect.stringContaining(what)]);
  });

  it("keeps the scenarios' own order when some are chosen", () => {
    const names = chooseScenarios("split, consensus").map((s) => s.name);
    expect(names).toEqual(["consensus", "split"]);
    expect(chooseScenarios(undefined)).toHaveLength(8);
  });
});
