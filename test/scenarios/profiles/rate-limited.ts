import { profileScenario } from "../lib/chain-profile-scenario.ts";

// 429: alchemy.com/docs, throughput; docs.metamask.io, avoid rate limiting.
export const scenario = profileScenario("rate-limited", {
  summary: "A provider's free plan: 429 in three forms",
  blockMs: 400,
  finalized: { blocksBack: 8 },
  requestsPerSecond: 25,
  baseFeeWei: 1_000_000_000n,
  marketTipWei: 100_000_000n,
  leastTipWei: 1n,
  words: {
    busy: [
      { status: 429 },
      { status: 429, code: 429, message: "exceeded its compute units per second capacity" },
      { code: -32_005, message: "project ID request rate exceeded" },
    ],
  },
});
