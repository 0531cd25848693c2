import type { NodeStatus, SubmitterStatusView, TrusteeView } from "@quorate/api";

export const trustee = (nodeId: string, rest: Partial<TrusteeView> = {}): TrusteeView => ({
  nodeId,
  peerId: `12D3Koo${nodeId}`,
  online: true,
  banned: false,
  banReason: null,
  version: "0.1.0",
  apiUrl: null,
  absence: null,
  upSince: null,
  participation: { votes: 0, transactions: 0 },
  clockOffsetMs: null,
  lastVoteAt: null,
  ...rest,
});

export const STATUS: NodeStatus = {
  clusterId: "demo",
  nodeId: "trustee-1",
  peerId: "12D3Koo1",
  version: "0.1.0",
  epoch: 3,
  charter: "0x01",
  rules: { version: 1, policy: "strict-abort", settleMs: 500, deadlineMs: 30_000 },
  threshold: 2,
  totalNodes: 3,
  faultBounds: { specified: 0, safety: 0, liveness: 1, warnings: [] },
  ready: true,
  checks: [{ name: "etcd", ok: true, detail: "connected" }],
  trustees: [
    trustee("trustee-1"),
    trustee("trustee-2", { online: false }),
    trustee("trustee-3", { banned: true, banReason: "DOUBLE_VOTING" }),
  ],
  openTransactions: 4,
  pendingVotes: 5,
};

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
  checks: [],
};
