import { expect, test } from "vitest";
import { CHAIN_TROUBLES } from "../../kit/chain-troubles.ts";
import { runChainTrouble } from "./lib/chain-trouble.ts";

for (const trouble of Object.keys(CHAIN_TROUBLES))
  test(`a trouble of the chain breaks no law: ${trouble}`, {
    tags: trouble === "rollback" ? [] : ["slow"],
  }, async () => {
    const { broken, counts } = await runChainTrouble(1, { trouble });
    expect([broken, counts.audits]).toEqual([[], 1]);
  });
