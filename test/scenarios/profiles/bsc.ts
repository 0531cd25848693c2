import { profileScenario } from "../lib/chain-profile-scenario.ts";

// No base fee, and tips in blocks that are lower than what nodes take: hyperlane-xyz/hyperlane-monorepo#3462. The refusal:
// bnb-chain/bsc#2778.
export const scenario = profileScenario("bsc", {
  summary: "BNB Smart Chain: base fee 0, a tip of 0.05 gwei at least",
  blockMs: 200,
  finalized: { blocksBack: 2 },
  baseFeeWei: 0n,
  marketTipWei: 10_000_000n,
  leastTipWei: 50_000_000n,
  words: {
    tipTooLow: (tip, least) => ({
      message: `transaction underpriced: gas tip cap ${tip}, minimum needed ${least}`,
    }),
  },
});
