import type { Check, NodeStatus, TransactionUpdate } from "@quorate/api";
import { LOSS_WORDS, reasonInWords, valueInFull } from "@quorate/api/internal";
import { type Tone, toneOf, words } from "./format.ts";

// Translates the API's codes into plain words. Unknown codes are shown unchanged.

interface Outcome {
  readonly label: string;
  readonly tone: Tone;
  readonly reason: string | null;
}

export type Guard = NonNullable<NodeStatus["guards"]>[number];
/** The guards of the cluster's bridges. Null if it has no bridge, so that no id is a deposit's. */
export type Guards = readonly Guard[] | null;

export const guardsOf = ({ guards, routes, bridges }: NodeStatus): Guards =>
  guards.length + routes.length + bridges.length === 0 ? null : guards;

/**
 * Matches a deposit's transaction id: the source log's 32-byte key, a colon, and the number of the
 * voting attempt.
 */
const DEPOSIT_ID = /^0x[0-9a-f]{64}:\d+$/;

/**
 * The trustees whose watches report this log as forged. A report lists only its first few
 * forgeries.
 */
export function refutersOf(logHash: string, guards: readonly Guard[]): string[] {
  return guards
    .flatMap(({ watches }) => watches)
    .filter(({ report }) => report?.refuted.first.some((claim) => claim.logHash === logHash))
    .map(({ nodeId }) => nodeId);
}

/**
 * The outcome to show for a deposit that the cluster has recorded. Recording proves little: a
 * forged deposit can be recorded too, and the consumer contract pays separately.
 */
function outcomeOfDeposit(logHash: string, guards: readonly Guard[]): Outcome {
  const refuters = refutersOf(logHash, guards);
  if (refuters.length > 0)
    return { label: "refuted", tone: "bad", reason: `according to ${refuters.join(", ")}` };
  const funds = guards.flatMap((guard) => guard.funds ?? []);
  const paid = funds.flatMap(({ payments }) => payments).find((one) => one.logHash === logHash);
  // Do not show "paid" as good, because a forged deposit can be paid before a watch detects it.
  if (paid !== undefined) return { label: "paid", tone: "quiet", reason: paid.amount.text };
  const held = funds.flatMap(({ holds }) => holds.first).find((one) => one.logHash === logHash);
  if (held !== undefined) return { label: "held", tone: "warn", reason: held.amount.text };
  return { label: "recorded", tone: "busy", reason: "but not known to be paid" };
}

/**
 * The label and colour for a transaction's status. The API calls every abort Byzantine, but a
 * missed deadline is not an attack, so it is shown as a timeout.
 */
export function outcomeOf(
  { txId, status, reason, value, lost }: TransactionUpdate,
  guards: Guards = null,
): Outcome {
  // Look the deposit up by its log hash, because a forged log may have been paid under the same
  // key.
  if (guards !== null && DEPOSIT_ID.test(txId) && status === "CONFIRMED")
    return outcomeOfDeposit(valueInFull(value ?? ""), guards);
  if (status === "SUBMITTED" && lost !== undefined)
    return {
      label: lost === "checking" ? "may be lost" : "lost",
      tone: "bad",
      reason: LOSS_WORDS[lost],
    };
  if (status !== "ABORTED_BYZANTINE")
    return { label: words(status), tone: toneOf(status), reason: null };
  const why = reason ? reasonInWords(reason) : "this node has no record of the reason";
  if (reason === "SILENT_FAILURE") return { label: "timed out", tone: "warn", reason: why };
  return { label: "aborted", tone: "bad", reason: why };
}

/**
 * Summarises a transaction's violations with one phrase per kind, so that many absent trustees fit
 * on one line.
 */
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

/** An id's result, or else the value with the most votes. Null if no value leads. */
export function leadingValueOf({ value, votes = [] }: TransactionUpdate): string | null {
  const [first, second] = [...Map.groupBy(votes, (vote) => vote.value).values()].toSorted(
    (a, b) => b.length - a.length,
  );
  return value ?? (first?.length === second?.length ? null : (first?.[0]?.value ?? null));
}

/**
 * Splits an evidence's finding so that every second part is a value. The sentence is part of the
 * evidence file's format, and has every value in decimal.
 */
export const splitAtValues = (finding: string): readonly string[] =>
  finding.split(/(?<=voted |: | and )(\d+)(?=[ .]|$)/);

/** Counts a transaction's votes, as in "4/5". Votes for different values are shown as "split 3:2". */
export function votesInWords({ votes }: TransactionUpdate, totalNodes: number): string {
  const byValue = new Map<string, number>();
  for (const { value } of votes ?? []) byValue.set(value, (byValue.get(value) ?? 0) + 1);
  if (byValue.size < 2) return `${votes?.length ?? "?"}/${totalNodes}`;
  // With many trustees, a count for each value would not fit a table's cell.
  if (byValue.size > 3) return `split ${byValue.size} ways`;
  return `split ${[...byValue.values()].toSorted((a, b) => b - a).join(":")}`;
}

/** Formats a balance in whole units of the chain's coin, with four significant digits. */
export function balanceInWords(wei: string | null | undefined): string {
  if (wei === null || wei === undefined) return "unknown";
  const ether = Number(wei) / 1e18;
  const digits = ether < 1_000 ? { maximumSignificantDigits: 4 } : { maximumFractionDigits: 0 };
  return `${ether.toLocaleString("en", digits)} ether`;
}

export function checkInWords({ name, ok, detail }: Check): string {
  if (name === "started" && ok) return "yes";
  return name === "ledger" && !ok
    ? `voting continues, but the ledger has a fault: ${detail}`
    : detail;
}
