/** The observer's bounds, each with the reason for its number. */
export const OBSERVER_LIMITS = {
  /** Reading pauses at so many open events. They take about 10 MB. */
  openEventsMax: 20_000,
  /** Ids that wait for other trustees before this one opens no more. Else fast observers outrun slow ones by more than the deadline. */
  collectingMax: 256,
  /** Events looked up in one round. Their votes fit one request. */
  roundEventsMax: 128,
  /** Requests to the node at a time. */
  lookupsMax: 16,
  /** Pause between two rounds, in ms. It keeps the lookups below the node's 2,000 requests a second. */
  roundPauseMs: 100,
  /** Time between two lookups of an unchanged id, in ms. The node's event feed reports most changes sooner. */
  lookupMs: { min: 1_000, max: 60_000 },
  /** Longest pause before a new attempt, in ms. Each abort is stored for ever, so a long outage must cause few. */
  attemptPauseMsMax: 3_600_000,
  /** An abort is normally final within seconds. After so many ms the wait is reported. */
  abortPatienceMs: 60_000,
  /** How often the node's status is read, in ms: a new charter may change the deadline. */
  statusMs: 10_000,
  /** How long slower endpoints may take once enough have answered, in ms. */
  endpointGraceMs: 1_000,
  /** How long after the quorum an endpoint may call a block final, in ms. Healthy ones differ by seconds. */
  endpointBehindMsMax: 300_000,
  /** Disputed transactions of one endpoint whose receipts are read. A liar must not order thousands. */
  receiptsMax: 8,
  /** Longest pause after failures, in ms: half of the default deadline. */
  retryMsMax: 15_000,
} as const;
