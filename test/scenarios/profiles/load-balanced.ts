import { profileScenario } from "../lib/chain-profile-scenario.ts";

// Heads that go back: ethereum/go-ethereum#27353. Receipts while a
// node builds its index: #29956.
export const scenario = profileScenario("load-balanced", {
  summary: "Nodes behind one URL: heads that go back, receipts that some do not have yet",
  short: true,
  blockMs: 400,
  finalized: { blocksBack: 8 },
  nodes: [{}, { behind: 1 }, { indexing: true }, { behind: 3 }],
  baseFeeWei: 1_000_000_000n,
  marketTipWei: 100_000_000n,
  leastTipWei: 1n,
});
