import { assert } from "../result.ts";

/**
 * The states of one transaction's vote, as etcd holds them under `/transaction_status/{tx}`.
 * Null, the absent key, means that no vote is recorded yet.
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
 * What moves it. That includes an abort without an offender, and a threshold that is lost
 * again when an equivocator's vote is set aside.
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

/** Nothing is taken back: late votes are recorded and judged, no more. */
const stays = (status: TxStatus): Moves => ({
  VoteReceived: status,
  ByzantineDetected: status,
  DeadlinePassed: status,
});

const OPENING: Moves = { VoteReceived: "COLLECTING" };

/** The whole table; a pair that is not here is refused. */
const MOVES: Readonly<Record<TxStatus, Moves>> = {
  COLLECTING: {
    VoteReceived: "COLLECTING",
    ThresholdReached: "THRESHOLD_REACHED",
    ByzantineDetected: "ABORTED_BYZANTINE",
    QuorumImpossible: "ABORTED_BYZANTINE",
    DeadlinePassed: "ABORTED_BYZANTINE",
  },
  THRESHOLD_REACHED: {
    // Votes go on being recorded; whether they change anything is another event.
    VoteReceived: "THRESHOLD_REACHED",
    ThresholdLost: "COLLECTING",
    // Dissent inside the settle window still aborts (R5).
    ByzantineDetected: "ABORTED_BYZANTINE",
    QuorumImpossible: "ABORTED_BYZANTINE",
    DeadlinePassed: "THRESHOLD_REACHED",
    SubmitSuccess: "SUBMITTED",
  },
  SUBMITTED: { ...stays("SUBMITTED"), ConfirmationReceived: "CONFIRMED" },
  CONFIRMED: stays("CONFIRMED"),
  ABORTED_BYZANTINE: stays("ABORTED_BYZANTINE"),
};

/** One step. @throws AssertionError for a pair that the table lacks. */
export function transition(status: TxStatus | null, event: VoteEvent): TxStatus {
  const next = (status === null ? OPENING : MOVES[status])[event];
  assert(next !== undefined, `illegal move: ${event} in ${status}`);
  return next;
}

/** Whether the outcome can no longer change. */
export function isSettled(status: TxStatus | null): boolean {
  return status === "SUBMITTED" || status === "CONFIRMED" || status === "ABORTED_BYZANTINE";
}
