/** The deposit tracker's limits and intervals. Times are in ms. */
export const TRACKER_LIMITS = {
  /** The usual pause between two rounds. */
  roundMs: 1_000,
  /** The pause between two rounds while events or due deposits are left. */
  busyPauseMs: 50,
  /**
   * Maximum events copied in one round. Copying them blocks the process, including the watch, for
   * about 10 ms.
   */
  importRows: 500,
  /** Maximum due deposits handled in one round. */
  dueRows: 256,
  /**
   * Maximum deposits checked on the chain in one round, directly or through the node. The node must
   * answer within 15 s.
   */
  checksAtOnce: { direct: 16, byNode: 4 },
  /**
   * The delay between two batches of old deposits whose payment status must be read from the
   * consumer contract.
   */
  uncheckedPauseMs: 5_000,
  /** The minimum and usual maximum pause between two checks of one deposit. */
  checkMs: { min: 3_000, max: 300_000 },
  /**
   * With many unpaid deposits, the maximum interval between checks grows by this many ms per
   * deposit, which bounds the request rate.
   */
  checkMsPerUnpaid: 2_000,
  /** The maximum pause between two reads of a deposit's state in the voter's file. */
  votingLookMsMax: 30_000,
  /**
   * A deposit that is still being voted on is checked on the destination chain once it is this many
   * ms old, or earlier if the guard has paid or held it.
   */
  votingMs: 1_800_000,
  /**
   * A payment is checked again after this long, in case of a reorg. Ethereum is final within a
   * quarter of that time.
   */
  paidRecheckMs: 3_600_000,
  /**
   * A relay checks each deposit at least this often, so a deposit that stays payable for longer was
   * skipped.
   */
  overtakenAfterMs: 300_000,
  /**
   * A bridge counts as unable to pay once this many deposits revert and no later one was paid. One
   * is not enough, because any depositor can make its own payment revert.
   */
  revertsInARow: 2,
  /** How often the assets' decimals and symbols are read again, while deposits are checked. */
  assetsMs: 3_600_000,
  /**
   * Maximum assets whose decimals and symbols are stored, since a thief can name any number of
   * assets.
   */
  assets: 16,
  /** The pause after a failed round. */
  retryMs: { min: 2_000, max: 60_000 },
  /**
   * Maximum event logs, and payments, buffered in memory for the tracker. An evicted entry is read
   * from the chain.
   */
  inboxEntries: 8_192,
  /**
   * Maximum size of a stored event log's data. A log with more is not stored, so its payment is not
   * simulated.
   */
  logBytesMax: 8_192,
} as const;
