/** Where one transaction id stands on its way to the chain. */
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

/** Where one nonce of one sender stands. RESERVED: taken for a batch, and nothing signed for it is known yet (a remote signer is asked outside the database transaction). */
export type SlotState = (typeof SLOT_STATES)[number];

const FINAL_SLOTS = [
  "FINALIZED_OK",
  "FINALIZED_REVERTED",
  "FINALIZED_FOREIGN",
  "FINALIZED_CANCEL",
] as const;
export const SLOT_STATES = ["RESERVED", "SIGNED", "INCLUDED", ...FINAL_SLOTS] as const;

/** The states of what is in no block yet. */
export const WAITING_STATES = ["QUEUED", "CERTIFIED", "ASSIGNED"] as const;

/** The states of what is decided, and not final on the chain yet. */
export const PENDING_STATES = [...WAITING_STATES, "INCLUDED"] as const;

/** Why a signed transaction exists for a nonce. */
export type AttemptKind = (typeof ATTEMPT_KINDS)[number];
export const ATTEMPT_KINDS = ["ORIGINAL", "BUMP", "CANCEL", "GAPFILL"] as const;

/** Whether an attempt of this kind carries the slot's batch; the others carry nothing. */
export function carriesBatch(kind: AttemptKind): boolean {
  return kind === "ORIGINAL" || kind === "BUMP";
}

/**
 * The moves a submission may make.
 * - CERTIFIED: t trustees have signed it, and it may get a nonce. It returns here when that nonce
 *   ends without it, or when another account takes over: the contract records a key only once.
 * - QUEUED again, to be signed anew: its batch must be smaller, or its charter has expired.
 * - FINALIZED: the contract holds it at a final block, whoever delivered it. Terminal.
 * - ABORTED: its charter expired before t trustees signed it. Terminal.
 * - QUARANTINED: only an operator moves it on.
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

/** The moves a nonce slot may make. A finalized slot never moves again. */
export const SLOT_MOVES: Readonly<Record<SlotState, readonly SlotState[]>> = {
  // Never sent, so only somebody else's transaction can use it.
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

/** Whether the contract may still get it from here, without a person. */
export function isOpenSubmission(state: SubmissionState): boolean {
  return state !== "QUARANTINED" && SUBMISSION_MOVES[state].length > 0;
}
