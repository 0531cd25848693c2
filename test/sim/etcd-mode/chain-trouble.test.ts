import { expect, test } from "vitest";
import { chainTroublePlan } from "./lib/chain-trouble.ts";
import { runPlan } from "./lib/run-seed.ts";

// In seed 1 a node is down during the rollback, after a power cut. In seed 2 a node is misrouted.
for (const [name, trouble, seed] of [
  ["a rollback of the chain is reported and repaired", "rollback", 1],
  ["an endpoint on another chain causes no rewind", "another chain", 2],
  ["a flapping fork causes few rewinds", "flapping fork", 1],
  ["a node goes on past logs that are refused", "expired logs", 1],
  ["a node finds a result whose log is left out", "silently expired logs", 1],
] as const)
  test(name, async () => {
    const { findings, proofs } = await runPlan(chainTroublePlan(seed, trouble));
    expect([findings, proofs.audits]).toEqual([[], 1]);
  });
