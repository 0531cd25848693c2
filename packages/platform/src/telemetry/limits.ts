/** All limits of this package, each with its reason. */
export const TELEMETRY_LIMITS = {
  /**
   * Maximum log bytes buffered for a slow reader. Further lines are dropped, because logging must
   * never block the node.
   */
  logBufferBytesMax: 16 * 1024 * 1024,
  /**
   * Maximum wait for the log's reader before an exit, in ms. A stalled reader must not keep a
   * supervisor from restarting the process.
   */
  logFlushMsMax: 2_000,
  /** Maximum length of one string in a log line: enough for a stack, but not for a message dump. */
  logStringCharsMax: 8_192,
  /** Maximum nesting of a log field: an error, its cause, the cause's fields, and room to spare. */
  logDepthMax: 6,
  /**
   * Maximum values in one log line, over all its fields, so that a line can't become a data dump.
   */
  logValuesMax: 512,
  /** Timeout of one span export, in ms. It also bounds the last export at shutdown. */
  otlpTimeoutMs: 5_000,
  /**
   * Node's maximum timer delay, in ms (2^31 - 1). A longer timer fires at once, so longer waits are
   * split.
   */
  timerMsMax: 2_147_483_647,
} as const;
