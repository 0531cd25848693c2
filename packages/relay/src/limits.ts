/** The relay's bounds, each with the reason for its number. */
export const RELAY_LIMITS = {
  /** Logs of one stage that a round looks at. Each stage has its own share, so a backlog in one delays no other. */
  pageEntriesMax: 16,
  /** While nothing can be sent, recorded logs are still looked at this often, since another relay may pay them, in ms. */
  blockedLookMs: 60_000,
  /** With no open log the destination is read only this often, in ms. So is the payer's balance. */
  idleMs: 30_000,
  /** A payment whose nonce is used without a receipt is sent again at once so often, as a restart needs. Then it counts as failed. */
  lossesMax: 2,
  /** This many failures that a simulation reproduces do not park a payment. A hostile recipient can stage them, so later ones do. */
  reproducedFailuresMax: 3,
  /** A matured hold that lacks approvals is examined this often, in ms, because they can come in any block. */
  approvalPollMs: 15_000,
  /** With many such holds that interval is this many ms for each, which spares the endpoints. */
  approvalPollMsPerHold: 1_000,
  /** Delayed logs of one cause that are remembered for `/ready`. They take a few megabytes. */
  delaysMax: 10_000,
  /** The wall clock has jumped if it gains or loses more ms than this on the monotonic clock. Drift stays far below it. */
  clockJumpMs: 60_000,
  /** The pause of a parked payment doubles up to this many ms: a month. */
  parkMsMax: 30 * 86_400_000,
  /** The least default of `sender.usualGasMax`: nearly twice what a guard's payment to a new account uses. */
  usualGasMin: 250_000,
  /** The nonces of a LayerZero channel are compared this often, in ms. That takes one call on each chain. */
  channelPollMs: 30_000,
  /** A final packet may stay unverified for this many ms before `/ready` names it. It needs three transactions. */
  channelGraceMs: 300_000,
  /** Attempts that are read to see whether a forged log has spent a KEY. They fit one call. */
  displacementAttempts: 32,
  /** Longest pause after failures, in ms. */
  retryMsMax: 15_000,
} as const;
