import { expect, it } from "vitest";
import { isSettled, TX_STATUSES, transition, type VoteEvent } from "./vote-fsm.ts";

/** The whole table, by a status's first letters. "-" is a refusal. */
const TABLE: Record<VoteEvent, string> = {
  // From:      none COL THR SUB CON ABO
  VoteReceived: "COL COL THR SUB CON ABO",
  ThresholdReached: "- THR - - - -",
  ThresholdLost: "- - COL - - -",
  ByzantineDetected: "- ABO ABO SUB CON ABO",
  QuorumImpossible: "- ABO ABO - - -",
  DeadlinePassed: "- ABO THR SUB CON ABO",
  SubmitSuccess: "- - SUB - - -",
  ConfirmationReceived: "- - - CON - -",
};
const STATES = [null, ...TX_STATUSES];

it.each(Object.keys(TABLE) as VoteEvent[])("%s moves a vote as the table says", (event) => {
  for (const [i, next] of TABLE[event].split(" ").entries()) {
    const status = STATES[i] ?? null;
    if (next === "-") expect(() => transition(status, event)).toThrow(`${event} in ${status}`);
    else expect(transition(status, event).slice(0, 3)).toBe(next);
  }
});

it("a vote is settled from the submission or the abort on", () => {
  expect(STATES.filter(isSettled)).toEqual(["SUBMITTED", "CONFIRMED", "ABORTED_BYZANTINE"]);
});
