import { assert } from "../result.ts";

/**
 * The states of one id's vote, as etcd holds them under `/transaction_status/{tx}`. Null, the
 * absent key, means that no vote is recorded yet.
 */
export type TxStatus = (typeof TX_STATUSES)[number];

export const TX_STATUSES = [
  "COLLECTING",
  "THRESHOLD_REACHED",
  "SUBMITTED",
  "CONFIRMED",
  "ABORTED_BYZANTINE",
] as const;

/**
 * The events that change an id's status. They include an abort without an offender, and the loss of
 * a threshold when a double voter's vote is discounted.
 */
export type VoteEvent =
  | "VoteReceived"
  | "ThresholdReached"
  | "ThresholdLost"
  | "ByzantineDetected"
  | "QuorumImpossible"
  | "DeadlinePassed"
  | "SubmitSuccess"
  | "ConfirmationReceived";

type Moves = Readonly<Partial<Record<VoteEvent, TxStatus>>>;

/**
 * The transitions of a status whose outcome is fixed. Late votes are still recorded and checked for
 * violations, but the status does not change.
 */
const stays = (status: TxStatus): Moves => ({
  VoteReceived: status,
  ByzantineDetected: status,
  DeadlinePassed: status,
});

const OPENING: Moves = { VoteReceived: "COLLECTING" };

/** The complete transition table. Any pair of status and event that is missing here is illegal. */
const MOVES: Readonly<Record<TxStatus, Moves>> = {
  COLLECTING: {
    VoteReceived: "COLLECTING",
    ThresholdReached: "THRESHOLD_REACHED",
    ByzantineDetected: "ABORTED_BYZANTINE",
    QuorumImpossible: "ABORTED_BYZANTINE",
    DeadlinePassed: "ABORTED_BYZANTINE",
  },
  THRESHOLD_REACHED: {
    // Votes after the threshold leave the status unchanged. A vote that changes the outcome
    // triggers a separate event.
    VoteReceived: "THRESHOLD_REACHED",
    ThresholdLost: "COLLECTING",
    // Under `strict-abort`, a dissenting vote still aborts the id during the wait between reaching
    // the threshold and submission.
    ByzantineDetected: "ABORTED_BYZANTINE",
    QuorumImpossible: "ABORTED_BYZANTINE",
    DeadlinePassed: "THRESHOLD_REACHED",
    SubmitSuccess: "SUBMITTED",
  },
  SUBMITTED: { ...stays("SUBMITTED"), ConfirmationReceived: "CONFIRMED" },
  CONFIRMED: stays("CONFIRMED"),
  ABORTED_BYZANTINE: stays("ABORTED_BYZANTINE"),
};

/**
 * The status after an event.
 * @throws AssertionError if the transition is not in the table
 */
export function transition(status: TxStatus | null, event: VoteEvent): TxStatus {
  const next = (status === null ? OPENING : MOVES[status])[event];
  assert(next !== undefined, `illegal move: ${event} in ${status}`);
  return next;
}

/** Whether the outcome can no longer change. */
export function isSettled(status: TxStatus | null): boolean {
  return status === "SUBMITTED" || status === "CONFIRMED" || status === "ABORTED_BYZANTINE";
}
