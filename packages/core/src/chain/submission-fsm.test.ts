import { expect, it } from "vitest";
import {
  isLiveSlot,
  isOpenSubmission,
  SLOT_MOVES,
  SLOT_STATES,
  SUBMISSION_MOVES,
  SUBMISSION_STATES,
} from "./submission-fsm.ts";

/** Where each state leads. Staying is among it: a repeated step is no error. */
function table<T extends string>(states: readonly T[], moves: Record<T, readonly T[]>) {
  const targets = (from: T): string =>
    states.filter((to) => to === from || moves[from].includes(to)).join(" ");
  return Object.fromEntries(states.map((from) => [from, targets(from)]));
}

it("a submission moves as its table says: no abort once it is signed, no nonce before", () => {
  expect(table(SUBMISSION_STATES, SUBMISSION_MOVES)).toEqual({
    QUEUED: "QUEUED CERTIFIED FINALIZED ABORTED QUARANTINED",
    CERTIFIED: "QUEUED CERTIFIED ASSIGNED FINALIZED QUARANTINED",
    ASSIGNED: "CERTIFIED ASSIGNED INCLUDED FINALIZED QUARANTINED",
    INCLUDED: "CERTIFIED ASSIGNED INCLUDED FINALIZED QUARANTINED",
    FINALIZED: "FINALIZED",
    ABORTED: "ABORTED",
    QUARANTINED: "QUEUED QUARANTINED",
  });
  const open = SUBMISSION_STATES.filter(isOpenSubmission);
  expect(open).toEqual(["QUEUED", "CERTIFIED", "ASSIGNED", "INCLUDED"]);
});

it("a nonce slot moves as its table says: it is live until final, and never unsigned again", () => {
  const final = ["FINALIZED_OK", "FINALIZED_REVERTED", "FINALIZED_FOREIGN", "FINALIZED_CANCEL"];
  expect(table(SLOT_STATES, SLOT_MOVES)).toEqual({
    RESERVED: "RESERVED SIGNED FINALIZED_FOREIGN",
    SIGNED: `SIGNED INCLUDED ${final.join(" ")}`,
    INCLUDED: `SIGNED INCLUDED ${final.join(" ")}`,
    ...Object.fromEntries(final.map((state) => [state, state])),
  });
  expect(SLOT_STATES.filter(isLiveSlot)).toEqual(["RESERVED", "SIGNED", "INCLUDED"]);
});
