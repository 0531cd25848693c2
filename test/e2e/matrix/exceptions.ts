export interface Exception {
  readonly users: readonly string[];
  readonly profiles: readonly string[];
  readonly reason: string;
}

/** Cells whose outcome can't be reached by design. Each must fail, so that none outlives its reason. */
export const EXEMPTIONS: readonly Exception[] = [
  {
    users: ["audit", "payableLogs"],
    profiles: [
      "stalled-endpoint",
      "settled-blooms-no-index",
      "model-omissions",
      "model-cuts",
      "model-pruning",
    ],
    reason: "It takes one endpoint, and trusts that endpoint's lists of logs.",
  },
  {
    users: ["audit"],
    profiles: ["model-orphans"],
    reason: "It reads no receipts, so it reports the listed log of a replaced block as a record.",
  },
  {
    users: ["payableLogs"],
    profiles: ["model-forged-receipts", "model-delays"],
    reason: "It takes one endpoint, and needs that endpoint's true receipts within ten seconds.",
  },
  {
    users: ["deposit", "guard check"],
    profiles: ["settled-blooms-no-index"],
    reason: "A command reads no block's receipts, so it can only say that a log is not listed.",
  },
  {
    users: ["deposit", "guard check"],
    profiles: ["forgotten-hashes"],
    reason: "It knows a deposit only by its hash, and reports one that is forgotten as missing.",
  },
  {
    users: ["watch's doctor"],
    profiles: ["settled-blooms-no-index"],
    reason: "It rightly fails an endpoint that omits logs, and here all endpoints do.",
  },
];

/** Cells in which the product fails. Each must fail, so that a mend has to remove its entry. */
export const KNOWN_FAULTS: readonly Exception[] = [];
