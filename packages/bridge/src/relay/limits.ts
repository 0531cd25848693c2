/** The relay's bounds, each with the reason for its number. */
export const RELAY_LIMITS = {
  /**
   * The page size for reading the due deposits of one stage. Each stage gets its own page in a
   * round, so a backlog in one stage delays no other.
   */
  pageEntriesMax: 16,
  /**
   * Interval for checking recorded deposits while nothing can be sent, in ms. Another relay may pay
   * them meanwhile.
   */
  blockedLookMs: 60_000,
  /**
   * Interval for reading the payer's balance, and for polling the destination chain while no
   * deposit is pending, in ms.
   */
  idleMs: 30_000,
  /**
   * Maximum immediate retries of a payment whose nonce was used but which has no receipt. This is
   * normal after a restart. Beyond this number, the payment is treated as failed.
   */
  lossesMax: 2,
  /**
   * How many failures of a payment are tolerated without a long backoff, if a simulation reproduces
   * them. Later failures do cause the backoff, because a hostile recipient can fake such failures.
   */
  reproducedFailuresMax: 3,
  /**
   * Interval for checking a held payment whose delay has passed but which lacks approvals, in ms.
   * Approvals can arrive in any block.
   */
  approvalPollMs: 15_000,
  /**
   * With many unapproved held payments, the polling interval grows to this many ms per payment, to
   * limit the load on the endpoints.
   */
  approvalPollMsPerHold: 1_000,
  /**
   * Maximum delayed deposits per cause that are tracked for `/ready`. That many take a few
   * megabytes.
   */
  delaysMax: 10_000,
  /**
   * The wall clock is considered to have jumped if it gains or loses more than this many ms against
   * the monotonic clock. Normal drift is far smaller.
   */
  clockJumpMs: 60_000,
  /** Maximum backoff before a failed payment is retried, in ms: 30 days. */
  parkMsMax: 30 * 86_400_000,
  /**
   * Minimum for the default of `sender.usualGasMax`: nearly twice the gas of a guard's payment to a
   * new account, at Ethereum's old price of storage.
   */
  usualGasMin: 250_000,
  /**
   * That minimum rises by the chain's surcharge for this many storage slots. A payment fills one
   * slot in the guard, and a new account costs about as much as two.
   */
  usualSlots: 3n,
  /** The nonces of a LayerZero channel are compared this often, in ms. That takes one call on each chain. */
  channelPollMs: 30_000,
  /**
   * How long a final LayerZero packet may stay unverified before `/ready` reports it, in ms.
   * Verifying a packet takes three transactions.
   */
  channelGraceMs: 300_000,
  /** Maximum backoff after failed rounds, in ms. */
  retryMsMax: 15_000,
} as const;
