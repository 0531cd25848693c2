import { toBase64 } from "@quorate/core";
import { CLOCKS } from "../../../../packages/bft-mode/src/ordering/replicated/clocks.ts";
import {
  confirmationBytes,
  timerReportBytes,
} from "../../../../packages/bft-mode/src/ordering/replicated/signed-reports.ts";

// Reports with any content, as a trustee could sign them.

export function timerReportBy({ peerId, signer }, context, marks) {
  const signature = toBase64(signer.sign(timerReportBytes(marks, context)));
  return { signer: peerId, marks, signature };
}

export function confirmationBy({ peerId, signer }, context, confirmed, deliveries = []) {
  const signature = toBase64(signer.sign(confirmationBytes({ confirmed, deliveries }, context)));
  return { signer: peerId, confirmed, deliveries, signature };
}

/** Leaves out the reports that would make a block invalid, because they say nothing new. */
export function newIn(tally, { timers, confirmations }) {
  return {
    timers: timers.filter(({ signer, marks }) =>
      CLOCKS.some((clock) => marks[clock] > tally.marksOf(signer)[clock]),
    ),
    confirmations: confirmations.filter((one) => tally.awaitsAll(one)),
  };
}
