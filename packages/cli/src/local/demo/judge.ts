import type { Evidence } from "./evidence.ts";
import { type Expectation, THRESHOLD, TRUSTEES } from "./scenarios.ts";

/** Lists each difference between a scenario's expected and actual outcome. Empty if it passed. */
export function deviations(expected: Expectation, found: Evidence): readonly string[] {
  const problems: string[] = [];
  const check = (what: string, must: unknown, is: unknown): void => {
    const [a, b] = [canonical(must), canonical(is)];
    if (a !== b) problems.push(`${what} must be ${a}, but is ${b}`);
  };
  const { chain, etcd, postgres } = found;
  const votes = Object.values(expected.votes).reduce((sum, n) => sum + n, 0);
  const onChain = expected.onChain === null ? 0 : 1;
  check("the contract's value", expected.onChain, chain.value);
  check("the number of its events for this transaction", onChain, chain.events);
  check("the number of its events at all", onChain, chain.eventsOfAll);
  for (const tally of [found.tally, ...found.others]) {
    check(etcd ? "etcd's status" : "a node's status", expected.status, tally.status);
    check("the decided value", expected.onChain, tally.value);
    check("the abort reason", expected.reason, tally.reason);
    check("the recorded votes", expected.votes, tally.votes);
    check("who is banned", expected.banned, tally.banned);
    check("the violations", expected.violations, tally.violations);
  }
  if (etcd === null) return problems;
  check("etcd's threshold", String(THRESHOLD), etcd.threshold);
  check("etcd's total_nodes", String(TRUSTEES), etcd.totalNodes);
  check("the vote counters", expected.votes, etcd.counts);
  check("rows in vote_history", votes, postgres.voteHistory);
  check("rows in byzantine_violations", expected.violations.length, postgres.byzantineViolations);
  check("the state in blockchain_submissions", expected.status, postgres.blockchainSubmission);
  return problems;
}

export function canonical(value: unknown): string {
  if (Array.isArray(value))
    return value.length === 0 ? "none" : value.map(String).toSorted().join(", ");
  if (typeof value === "object" && value !== null)
    return Object.entries(value)
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, count]) => `${key}×${String(count)}`)
      .join(" ");
  return value === null ? "nothing" : JSON.stringify(value);
}
