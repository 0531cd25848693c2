/** The bounds of each reader of a chain, with the reasons for their numbers. */
export const SCAN_LIMITS = {
  /** How long slower endpoints may take, in ms, once enough have answered `eth_getLogs`, whose slowest answer may be the only complete one. It is a sixth of the default deadline. */
  listingGraceMs: 5_000,
  /** How long after the quorum an endpoint may call a block final, in ms. OP Stack nodes poll Ethereum's finality every 384 s, each on its own timer. */
  endpointBehindMsMax: 900_000,
  /** Older ranges are probed for receipts. A client that keeps fewer blocks, as `reth --minimal` does, is unfit, and `doctor` names it. */
  unprunedBlocks: 128,
  /** Leads whose receipts are read at once. An endpoint gets at most two requests for each. */
  leadsAtOnce: 16,
  /** Pages of `leadsAtOnce` between two polls, so that a backlog of leads does not hide a new block. */
  leadPagesMax: 8,
  /** After this many false leads in one backlog, the other leads of the same minority of endpoints are dropped. */
  falseLeadsMax: 128,
  /** Pause before a transaction in doubt is tried again, in ms. It doubles from `min` on. */
  doubtRetryMs: { min: 1_000, max: 60_000 },
  /** Calls that the audit may save up, which bounds its bursts. */
  auditCallsSavedMax: 64,
  /** One step of the audit starts no further work after this many ms, so that its caller can judge the backlog. */
  auditStepMs: 5_000,
  /** The audit of recent blocks adds a parallel reader for each 8 blocks that wait. Four readers follow 4 blocks a second at a latency of 1 s. */
  auditReaders: { blocksEach: 8, perEndpointMax: 4 },
  /** Recent blocks in one step. Few failed blocks are retried, because the endpoints may never serve them. */
  recentAuditBlocks: { untried: 512, failed: 4 },
  /** An endpoint that needs longer for one recent block, in ms, is replaced by the next. It is half of the time after which a watch is unhealthy. */
  recentBlockMsMax: 60_000,
  /** The audit is reported beyond this backlog, or after this long with any backlog. Base's final block moves by about 200 at a time. */
  auditBehind: { blocks: 256, ms: 900_000 },
  /** Spans of unaudited blocks that are kept apart. On a fast chain each range leaves one. */
  spansMax: 1_000,
  /** Longest pause after failures, in ms: half of the default deadline. */
  retryMsMax: 15_000,
  /** A stored time that is further ahead, in ms, was written by a wrong clock. NTP's usual corrections are smaller. */
  storedAheadMsMax: 5_000,
} as const;
