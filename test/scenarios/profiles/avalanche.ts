import { profileScenario } from "../lib/chain-profile-scenario.ts";

// Final when accepted, never replaced: gitlab.com/thorchain/thornode!2325. Least base
// fee: avalanche-foundation/ACPs, ACP-125.
export const scenario = profileScenario("avalanche", {
  summary: "Avalanche C-Chain: blocks only for transactions, final at once",
  blockMs: 250,
  onDemand: true,
  finalized: { blocksBack: 0 },
  reorgDepth: 0,
  baseFeeWei: 1_000_000_000n,
  marketTipWei: 1n,
  leastTipWei: 1n,
});
