import { SLOT_MOVES, type SlotState, SUBMISSION_MOVES, type SubmissionState } from "@quorate/core";

/** Whether a submission may go from one state to another. Staying is always allowed (a repeated step is a no-op). */
export function submissionMayMove(from: SubmissionState, to: SubmissionState): boolean {
  return from === to || SUBMISSION_MOVES[from].includes(to);
}

/** Whether a slot may go from one state to another. */
export function slotMayMove(from: SlotState, to: SlotState): boolean {
  return from === to || SLOT_MOVES[from].includes(to);
}
