import type { Check, NodeStatus, TransactionUpdate } from "@quorate/api";
import { type Tone, toneOf, words } from "./format.ts";

// The API's codes in plain words. A code that is unknown here is shown as it is.

const ABORT_REASONS: Readonly<Record<string, string>> = {
  DOUBLE_VOTING: "a trustee voted two values",
  MINORITY_VOTE: "a trustee voted against the others",
  SPLIT_VOTE: "the votes are split, and no single value can win",
  QUORUM_UNREACHABLE: "too few trustees may still vote",
  SILENT_FAILURE: "too few matching votes by the deadline",
};

export const reasonInWords = (reason: string): string => ABORT_REASONS[reason] ?? reason;

interface Outcome {
  readonly label: string;
  readonly tone: Tone;
  readonly reason: string | null;
}

export type Guard = NonNullable<NodeStatus["guards"]>[number];

/** The id of an observed log is its KEY and an attempt. */
const DEPOSIT_ID = /^0x[0-9a-f]{64}:\d+$/;

/** The trustees whose watches name this log among the first that they refute. */
export function refutersOf(logHash: string, guards: readonly Guard[]): string[] {
  return guards
    .flatMap(({ watches }) => watches)
    .filter(({ report }) => report?.refuted.first.some((claim) => claim.logHash === logHash))
    .map(({ nodeId }) => nodeId);
}

/** The cluster only records a deposit. A forged one is recorded like a true one, and paying is the consumer's job. */
function outcomeOfDeposit(logHash: string, guards: readonly Guard[]): Outcome {
  const refuters = refutersOf(logHash, guards);
  if (refuters.length > 0)
    return { label: "refuted", tone: "bad", reason: `according to ${refuters.join(", ")}` };
  const funds = guards.flatMap((guard) => guard.funds ?? []);
  const paid = funds.flatMap(({ payments }) => payments).find((one) => one.logHash === logHash);
  // Not "good": a forgery is paid too, before a watch can refute it.
  if (paid !== undefined) return { label: "paid", tone: "quiet", reason: paid.amount.text };
  const held = funds.flatMap(({ holds }) => holds.first).find((one) => one.logHash === logHash);
  if (held !== undefined) return { label: "held", tone: "warn", reason: held.amount.text };
  return { label: "recorded", tone: "busy", reason: "recorded, which does not mean paid" };
}

/** The API calls every abort Byzantine, but a missed deadline is no attack. */
export function outcomeOf(
  { txId, status, reason, value }: TransactionUpdate,
  guards: readonly Guard[] = [],
): Outcome {
  // By its hash, because a forged log may have been paid under the same KEY.
  if (DEPOSIT_ID.test(txId) && status === "CONFIRMED")
    return outcomeOfDeposit(valueInFull(value ?? ""), guards);
  if (status !== "ABORTED_BYZANTINE")
    return { label: words(status), tone: toneOf(status), reason: null };
  const why = reason ? reasonInWords(reason) : "this node has no record of the reason";
  if (reason === "SILENT_FAILURE") return { label: "timed out", tone: "warn", reason: why };
  return { label: "aborted", tone: "bad", reason: why };
}

/** One phrase for each kind of violation, so that many absent trustees take one line. */
export function violationsOf({
  violations = [],
  votes = [],
}: TransactionUpdate): { text: string; isOffence: boolean }[] {
  const phrases = new Map<string, { text: string; isOffence: boolean }>();
  for (const { type, nodeId } of violations) {
    const isOffence = type !== "SILENT_FAILURE";
    const silence = votes.some((vote) => vote.nodeId === nodeId)
      ? "late vote from"
      : "no vote from";
    const kind = isOffence ? `${words(type)} by` : silence;
    const before = phrases.get(kind);
    phrases.set(kind, {
      text: before ? `${before.text}, ${nodeId}` : `${kind} ${nodeId}`,
      isOffence,
    });
  }
  return [...phrases.values()];
}

export function checkInWords({ name, ok, detail }: Check): string {
  if (name === "started" && ok) return "yes";
  if (detail === "nothing is known against it") return "no known problem";
  if (name !== "ledger") return detail;
  if (detail === "SYNC_WS") return "working: checkpoints are being signed";
  if (detail === "SYNC_FV")
    return "recovering: checkpoints are signed again after a recent failure";
  return detail.replace(/^DEGRADED/, "no checkpoints are signed, but voting continues");
}

/** An amount in decimal, a hash in hexadecimal. The command line draws the same line, at 2^128. */
export function valueInFull(decimal: string): string {
  if (!/^\d+$/.test(decimal) || BigInt(decimal) < 2n ** 128n) return decimal;
  return `0x${BigInt(decimal).toString(16).padStart(64, "0")}`;
}

/** The feed has no row for this filter. An observed log's id is not the hash of its source transaction. */
export function whyNoTransactions(filter: string): string {
  if (filter === "") return "No trustee has voted yet.";
  const text = filter.trim();
  const none = `No id, status or value among the recent transactions contains “${text}”.`;
  if (!/^0x[0-9a-fA-F]{64}$/.test(text)) return none;
  return `${none} If that is the hash of a source transaction, its logs have other ids. Follow them with: quorate deposit ${text}`;
}
