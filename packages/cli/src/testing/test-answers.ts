import type { SubmitterStatusView } from "@quorate/api";

export const SUBMITTER_STATUS: SubmitterStatusView = {
  clusterId: "demo",
  version: "0.1.0",
  leading: true,
  address: `0x${"a1".repeat(20)}`,
  chainId: 31_337,
  contractAddress: `0x${"c0".repeat(20)}`,
  schema: "quorate",
  counts: null,
  projectorRevision: null,
  balanceWei: null,
  checks: [],
};
