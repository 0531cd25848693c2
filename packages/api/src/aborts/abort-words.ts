// Describes aborts for the command line and the web page. The page bundles this file, so it imports
// no schema.

import type { NodeStatus, TransactionView } from "../node-answers.ts";

export type RecentAborts = NonNullable<NodeStatus["aborts"]>;

const ABORT_REASONS: ReadonlyMap<string, string> = new Map([
  ["DOUBLE_VOTING", "a trustee voted two values"],
  ["MINORITY_VOTE", "a trustee voted against the others"],
  ["SPLIT_VOTE", "the votes are split, and no single value can win"],
  ["QUORUM_UNREACHABLE", "too few trustees may still vote"],
  ["SILENT_FAILURE", "too few matching votes by the deadline"],
]);

/** An abort's reason in plain words. An unknown code is shown unchanged. */
export const reasonInWords = (reason: string): string => ABORT_REASONS.get(reason) ?? reason;

/**
 * Says whether an abort is final, or else what it waits for.
 * @param formatTime formats a time that is given in ISO 8601
 */
export function describeAbortFinality(
  { final, pendingAbort }: Partial<Pick<TransactionView, "final" | "pendingAbort">>,
  formatTime: (time: string) => string = (time) => time,
): string {
  if (final === true) return "yes";
  // Not every answer says what the abort waits for.
  if (pendingAbort === undefined) return 'not yet: "quorate tx" says when';
  const { signed, waitsFor, finalAfter } = pendingAbort;
  const event = waitsFor === "deadline" ? "its deadline passes" : "the previous charter expires";
  if (finalAfter !== null) return `not before ${formatTime(finalAfter)}, when ${event}`;
  return signed
    ? "not yet: this node must first check the contract"
    : "not yet: it needs the trustees' signatures";
}

/** Summarises the list of aborts, as in "4 in the last two days, 1 not final yet". */
export function describeAborts({ count, notFinal, complete }: RecentAborts): string {
  if (count === 0) return complete ? "none in the last two days" : "none found so far";
  const finality = notFinal === 0 ? "all final" : `${notFinal} not final yet`;
  return `${complete ? "" : "at least "}${count} in the last two days, ${finality}`;
}
