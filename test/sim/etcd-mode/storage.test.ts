import { expect, test } from "vitest";
import { runPlan } from "./lib/run-seed.ts";
import { STORAGE_TROUBLES, storagePlan } from "./lib/storage.ts";

// Seed 1 has two submitters, seed 2 has three, and seed 3 has one.
for (const trouble of Object.keys(STORAGE_TROUBLES))
  for (const seed of [1, 2, 3])
    test(`everything settles and the audit passes after etcd is ${trouble}, with seed ${seed}`, {
      tags: seed === 1 && trouble !== "full of votes" ? [] : ["slow"],
    }, async () => {
      const { findings, proofs } = await runPlan(storagePlan(seed, trouble));
      expect(findings).toEqual([]);
      expect(proofs.audits).toBe(1);
    });
