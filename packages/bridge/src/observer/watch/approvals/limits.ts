/** Limits and intervals for a watch's approvals. */
export const APPROVAL_LIMITS = {
  /**
   * How many holds of each stage one round checks. Each stage has its own share, so that forged or
   * old holds do not delay new ones. A check costs an endpoint of the guard's chain two requests.
   */
  checksPerRound: { new: 16, unverified: 4, verified: 4, approved: 4, closed: 4 },
  /**
   * Maximum wait between two checks of a pending hold, in ms. A lost approval can go unnoticed for
   * this long.
   */
  openCheckMsMax: 30_000,
  /**
   * Maximum wait between two checks of a hold that has ended, in ms. Only a reorg can restore it.
   */
  closedCheckMsMax: 120_000,
  /**
   * How many checks must find that a hold has ended before it is forgotten. With default polling
   * that takes six minutes.
   */
  closedChecksMin: 8,
  /**
   * If the endpoints report no finalized block, the end of a hold is assumed to be final after this
   * many ms.
   */
  assumedFinalityMs: 86_400_000,
  /** How often a guard that appeared to require no approvals is checked again, in ms. */
  basicRecheckMs: 300_000,
  /** The wait before a mined approval is read back, in ms. The endpoints may not have its block yet. */
  readBackMs: 10_000,
  /**
   * An alert is raised if a hold lacks approvals for this many ms, or for half of its delay if that
   * is shorter.
   */
  lateMs: 900_000,
  /**
   * The gas charged to the budget for each transaction, and again for each hold in it, based on
   * Ethereum's costs before the Amsterdam fork.
   */
  gasPerItem: 30_000,
  /** The default budget. At those costs it covers 166 single approvals an hour. */
  gasPerHour: 10_000_000,
  /** How many waiting holds a report names. */
  listedMax: 5,
} as const;
