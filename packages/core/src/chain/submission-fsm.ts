/** Where one transaction id stands on its way to the chain. @see spec §8.1 */
export type SubmissionState =
  | "QUEUED"
  | "CERTIFIED"
  | "ASSIGNED"
  | "INCLUDED"
  | "FINALIZED"
  | "ABORTED"
  | "QUARANTINED";

/** Where one nonce of one sender stands. RESERVED: taken for a batch, and nothing signed for it is known yet (a remote signer is asked outside the database transaction). */
export type SlotState =
  | "RESERVED"
  | "SIGNED"
  | "INCLUDED"
  | "FINALIZED_OK"
  | "FINALIZED_REVERTED"
  | "FINALIZED_FOREIGN"
  | "FINALIZED_CANCEL";

/** The states of what is in no block yet. */
export const WAITING_STATES = ["QUEUED", "CERTIFIED", "ASSIGNED"] as const;

/** The states of what is decided, and not final on the chain yet. */
export const PENDING_STATES = [...WAITING_STATES, "INCLUDED"] as const;

/** Why a signed transaction exists for a nonce. */
export type AttemptKind = "ORIGINAL" | "BUMP" | "CANCEL" | "GAPFILL";

/**
 * The moves a submission may make. CERTIFIED: t trustees have signed it, and it may have a nonce. When that nonce ends
 * without it, the same certificate goes again. It is QUEUED again, to be signed anew, when its batch must be smaller or its
 * charter counts no more. FINALIZED: the contract holds it at a final block, whoever brought it there, so every open state
 * leads there. FINALIZED and ABORTED are terminal; QUARANTINED is for the program, and a person may release it to QUEUED,
 * once the nonce it had, if any, is final.
 */
export const SUBMISSION_MOVES: Readonly<Record<SubmissionState, readonly SubmissionState[]>> = {
  QUEUED: ["CERTIFIED", "FINALIZED", "ABORTED", "QUARANTINED"],
  CERTIFIED: ["ASSIGNED", "QUEUED", "FINALIZED", "QUARANTINED"],
  ASSIGNED: ["INCLUDED", "CERTIFIED", "FINALIZED", "QUARANTINED"],
  INCLUDED: ["FINALIZED", "ASSIGNED", "QUARANTINED"],
  FINALIZED: [],
  ABORTED: [],
  QUARANTINED: ["QUEUED"],
};

/** The moves a nonce slot may make. A finalized slot never moves again. */
export const SLOT_MOVES: Readonly<Record<SlotState, readonly SlotState[]>> = {
  // Never sent, so only somebody else's transaction can use it.
  RESERVED: ["SIGNED", "FINALIZED_FOREIGN"],
  SIGNED: [
    "INCLUDED",
    "FINALIZED_OK",
    "FINALIZED_REVERTED",
    "FINALIZED_FOREIGN",
    "FINALIZED_CANCEL",
  ],
  INCLUDED: [
    "SIGNED",
    "FINALIZED_OK",
    "FINALIZED_REVERTED",
    "FINALIZED_FOREIGN",
    "FINALIZED_CANCEL",
  ],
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

/** Whether a submission may go from one state to another. Staying is always allowed (a repeated step is a no-op). */
export function submissionMayMove(from: SubmissionState, to: SubmissionState): boolean {
  return from === to || SUBMISSION_MOVES[from].includes(to);
}

/** Whether a slot may go from one state to another. */
export function slotMayMove(from: SlotState, to: SlotState): boolean {
  return from === to || SLOT_MOVES[from].includes(to);
}
