/** How far one id's result has progressed towards the chain. */
export type SubmissionState = (typeof SUBMISSION_STATES)[number];
export const SUBMISSION_STATES = [
  "QUEUED",
  "CERTIFIED",
  "ASSIGNED",
  "INCLUDED",
  "FINALIZED",
  "ABORTED",
  "QUARANTINED",
] as const;

/**
 * The state of one nonce of one sender. RESERVED means that the nonce is assigned to a batch, but
 * no signed transaction is stored yet. It exists because a remote signer is called outside the
 * database transaction.
 */
export type SlotState = (typeof SLOT_STATES)[number];

const FINAL_SLOTS = [
  "FINALIZED_OK",
  "FINALIZED_REVERTED",
  "FINALIZED_FOREIGN",
  "FINALIZED_CANCEL",
] as const;
export const SLOT_STATES = ["RESERVED", "SIGNED", "INCLUDED", ...FINAL_SLOTS] as const;

/** The states of a result that is not yet in a block. */
export const WAITING_STATES = ["QUEUED", "CERTIFIED", "ASSIGNED"] as const;

/** The states of a result that is decided, but not yet final on the chain. */
export const PENDING_STATES = [...WAITING_STATES, "INCLUDED"] as const;

/** Why a signed transaction exists for a nonce. */
export type AttemptKind = (typeof ATTEMPT_KINDS)[number];
export const ATTEMPT_KINDS = ["ORIGINAL", "BUMP", "CANCEL", "GAPFILL"] as const;

/**
 * Whether a signed transaction of this kind carries its nonce's batch of results. The other kinds
 * are zero-value transfers.
 */
export function carriesBatch(kind: AttemptKind): boolean {
  return kind === "ORIGINAL" || kind === "BUMP";
}

/**
 * The allowed transitions of a submission.
 * - CERTIFIED: t trustees have signed it, and it may get a nonce. It returns here if that nonce is
 *   used without delivering it, or if another account takes over. Sending it again is safe, because
 *   the contract records a key only once.
 * - QUEUED again: it needs new signatures, because its batch was too large or its charter expired.
 * - FINALIZED: the contract holds it at a final block, whoever delivered it. Terminal.
 * - ABORTED: its charter expired before t trustees signed it. Terminal.
 * - QUARANTINED: it stays here until an operator requeues it.
 *
 * These moves and those of a slot assume that final blocks stay. If the chain loses one, the
 * store's `reopen` undoes final states, and freezes the sender.
 */
export const SUBMISSION_MOVES: Readonly<Record<SubmissionState, readonly SubmissionState[]>> = {
  QUEUED: ["CERTIFIED", "FINALIZED", "ABORTED", "QUARANTINED"],
  CERTIFIED: ["ASSIGNED", "QUEUED", "FINALIZED", "QUARANTINED"],
  ASSIGNED: ["INCLUDED", "CERTIFIED", "FINALIZED", "QUARANTINED"],
  INCLUDED: ["FINALIZED", "ASSIGNED", "CERTIFIED", "QUARANTINED"],
  FINALIZED: [],
  ABORTED: [],
  QUARANTINED: ["QUEUED"],
};

/**
 * The allowed state transitions of a slot, which is one nonce of the sending account. Finalized
 * states are terminal.
 */
export const SLOT_MOVES: Readonly<Record<SlotState, readonly SlotState[]>> = {
  // Nothing has been sent for a reserved nonce, so it can become final only through a foreign
  // transaction: one from the same account that this sender has no record of.
  RESERVED: ["SIGNED", "FINALIZED_FOREIGN"],
  SIGNED: ["INCLUDED", ...FINAL_SLOTS],
  INCLUDED: ["SIGNED", ...FINAL_SLOTS],
  FINALIZED_OK: [],
  FINALIZED_REVERTED: [],
  FINALIZED_FOREIGN: [],
  FINALIZED_CANCEL: [],
};

/** Whether a slot can still change: its nonce is not final. */
export function isLiveSlot(state: SlotState): boolean {
  return SLOT_MOVES[state].length > 0;
}

/** Whether a submission in this state can still reach the contract without an operator's action. */
export function isOpenSubmission(state: SubmissionState): boolean {
  return state !== "QUARANTINED" && SUBMISSION_MOVES[state].length > 0;
}
