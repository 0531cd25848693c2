import { logHashOf } from "@quorate/chain-evm";
import type { AssetUnit, GuardEvent, PaymentEvent } from "@quorate/chain-evm/internal/bridge";
import {
  type CheckVerdict,
  paymentsAmong,
  Doubt,
  findTransaction,
  formatAmount,
  type FoundTransaction,
  oldClaimsAmong,
  repeatableClaimsAmong,
  routeOf,
  verdictOn,
} from "@quorate/deposits/internal";
import type { Hex } from "@quorate/ports";
import { command } from "../../shell/command.ts";
import { table } from "../../shell/table.ts";
import type { Output } from "../../shell/terminal.ts";
import { forEachRoute } from "./each-route.ts";
import { FROM_BLOCK, inTurns, openHoldsAmong, pacedNotes, searchEvents } from "./guard-events.ts";
import {
  GUARD,
  type GuardAccess,
  openGuard,
  openSourceOf,
  SOURCE,
  settledHashOf,
  warnOfStalls,
} from "./route-access.ts";
import { assetOf, timeOf } from "./words.ts";

export interface Finding extends PaymentEvent, AssetUnit {
  readonly verdict: CheckVerdict;
  /**
   * Whether this payment or hold belongs to an earlier theft, and so is not evidence against the
   * current cluster.
   */
  readonly isOld: boolean;
  /**
   * Whether the owner has settled a deposit with this key outside the guard, so that this payment
   * no longer blocks a real deposit.
   */
  readonly isSettled: boolean;
  /** The time of the event's block on the guard's chain. Null if the endpoints do not serve it. */
  readonly time: string | null;
}

export interface Check {
  readonly fromBlock: number;
  /** How many payments and open holds were compared. */
  readonly compared: number;
  /** The payments and holds that the source chain does not confirm. */
  readonly findings: readonly Finding[];
  /** Why the endpoints may have omitted payments or holds. Null if there is no sign of that. */
  readonly incomplete: string | null;
}

export const check = command({
  about: "compare the guard's payments and open holds with the source chain",
  inputs: { ...GUARD, ...SOURCE, fromBlock: FROM_BLOCK },
  examples: [
    "quorate guard check --config observer.json --from-block 21000000",
    "quorate guard check --guard 0x… --rpc https://… --source-rpc https://…",
  ],
  notes: `It reads one receipt for each payment, so give --from-block on an old guard.
docs/operate/theft.md explains the verdicts. Those of a theft that is over are listed apart: in JSON "isOld".
Exit code 0: all are true or old, 1: one is not, can't be verified, still displaces a deposit,
or may be hidden by the endpoints.`,
  run: ({ fromBlock, ...given }, out) =>
    forEachRoute(given, out, async (one, own) => {
      const found = await compareWithSource(await openGuard(one), { fromBlock }, own);
      own.answer(found, renderCheck(found, own));
      if (found.incomplete !== null) return false;
      return found.findings.every((finding) => finding.isOld && !blocksDeposit(finding));
    }),
});

const blocksDeposit = ({ verdict, isSettled }: Finding): boolean =>
  verdict === "displacing" && !isSettled;

interface Scope {
  readonly fromBlock: number | undefined;
  /**
   * Compare only events that could show a theft under the current cluster. That includes cancelled
   * holds, because their records remain in the recorder.
   */
  readonly isOfPresentCluster?: boolean;
}

/**
 * Looks for forgeries: compares each payment that has not been undone, and each payment that is
 * still held, with the final receipt on the source chain.
 */
export async function compareWithSource(
  access: GuardAccess,
  { fromBlock, isOfPresentCluster = false }: Scope,
  out: Output,
): Promise<Check> {
  const judge = judgeOf(access);
  const stall = await warnOfStalls(access, out);
  const kinds = ["paid", "unspent", "held", "moved", "resumed"] as const;
  const { events, omission, ...searched } = await searchEvents(access, { kinds, fromBlock }, out);
  const lateStart = omission === null ? whyStartIsLate(events, access, fromBlock) : null;
  if (lateStart !== null) out.warn(lateStart);
  // If the event search started too late, `guard resume` treats the check as incomplete instead of
  // only warning. After a resume, watches ignore all earlier payments.
  const incomplete = stall ?? omission ?? (isOfPresentCluster ? lateStart : null);
  const firstRecorder = await firstRecorderOf(events, access, out);
  const isOld = oldClaimsAmong(events, firstRecorder);
  const paid = paymentsAmong(events);
  const claims = isOfPresentCluster
    ? repeatableClaimsAmong(events, firstRecorder)
    : [...paid, ...(await openHoldsAmong(events, access))];
  const note = pacedNotes(out);
  let compared = 0;
  const judged = await inTurns(claims, async (claim): Promise<Finding[]> => {
    const verdict = await judge(claim);
    note(`compared ${++compared} of ${claims.length}`);
    if (verdict === "true") return [];
    const seconds = await access.history.timeOf(claim.at.block);
    const time = seconds === null ? null : timeOf(seconds);
    const unit = await access.units.of(claim.asset);
    const isSettled = (await settledHashOf(access, claim.key)) !== null;
    return [{ ...claim, ...unit, verdict, isOld: isOld(claim, verdict), isSettled, time }];
  });
  return { ...searched, compared, findings: judged.flat(), incomplete };
}

/**
 * Warns if the search starts after the guard's current pause began, and so misses the payments that
 * led to the pause. Otherwise null.
 */
function whyStartIsLate(
  events: readonly GuardEvent[],
  { status }: GuardAccess,
  fromBlock = 0,
): string | null {
  if (fromBlock === 0 || !status.isPaused || events.some(({ kind }) => kind === "paused"))
    return null;
  return `the guard's present pause is not listed from block ${fromBlock} on, so the payments that led to it are not compared. Give an earlier --from-block`;
}

/**
 * The recorder that the guard used before the first `moved` event among these events. No event
 * names that recorder, so it is read from the state before the move. Null without a move, or if
 * that state is unavailable.
 */
async function firstRecorderOf(
  events: readonly GuardEvent[],
  { history, status }: GuardAccess,
  out: Output,
): Promise<Hex | null> {
  const move = events.find(({ kind }) => kind === "moved");
  const before = move && (await history.guard.status(move.at.block - 1).catch(() => null));
  if (move !== undefined && !before)
    out.note(
      `The endpoints lack the state before the move of block ${move.at.block}. Everything before the move is treated as old, which is wrong if the recorder was ${status.recorder} then too.`,
    );
  return before?.recorder ?? null;
}

function judgeOf(access: GuardAccess): (claim: PaymentEvent) => Promise<CheckVerdict> {
  const { source, place } = openSourceOf(access, "all");
  const { firstSourceBlock } = access.origin;
  const route = routeOf(place);
  const { signal } = new AbortController();
  const lookUp = (hash: Hex): Promise<FoundTransaction | null> =>
    findTransaction(source, hash, signal).catch((error: unknown) => {
      if (error instanceof Doubt) return null;
      throw error;
    });
  return async (claim) => {
    const found = await lookUp(claim.transactionHash);
    if (found === null || found.kind === "not final") return "unverified";
    if (found.kind === "unknown") return "missing";
    const logHashes = found.logs.map((log) => logHashOf(route, log));
    const transaction = { block: found.block, logHashes };
    return verdictOn(claim, transaction, firstSourceBlock, place.source.endBlock);
  };
}

export function renderCheck(checked: Check, out: Output): string {
  const text = renderFindings(checked, out);
  if (checked.incomplete === null) return text;
  return `${text}\n${out.dataStyle.bad("This does not rule out a theft:")} ${checked.incomplete}`;
}

function renderFindings({ fromBlock, compared, findings }: Check, out: Output): string {
  const old = findings.filter(({ isOld }) => isOld);
  const recent = findings.filter(({ isOld }) => !isOld);
  const headings = [
    "VERDICT",
    "STATE",
    "TIME",
    "AMOUNT",
    "ASSET",
    "TO",
    "SOURCE TRANSACTION AND ORDINAL",
  ];
  const tableOf = (some: readonly Finding[]): string =>
    table(headings, some.map(rowOf), out.dataStyle.dim);
  const summary = `Of ${compared} payments and open holds since block ${fromBlock}, ${compared - findings.length} are true.`;
  const verdicts = new Set(recent.map(({ verdict }) => verdict));
  const legend = [...verdicts].map((verdict) => `${verdict}: ${MEANINGS[verdict]}`).join("\n");
  const explained = `${tableOf(recent)}\n\n${legend}`;
  if (old.length === 0) return recent.length === 0 ? summary : `${explained}\n\n${summary}`;
  const isDisplacing = old.some(blocksDeposit);
  return [
    `Old, from before the owner moved or resumed the guard:\n${tableOf(old)}`,
    ...(isDisplacing
      ? ["A deposit is still displaced: move the guard again to the same cluster."]
      : []),
    ...(recent.length === 0 ? [] : [`${out.dataStyle.bad("New:")}\n${explained}`]),
    `${summary} Of the others, ${old.length} are old and ${recent.length} are new.`,
  ].join("\n\n");
}

const MEANINGS: Readonly<Record<CheckVerdict, string>> = {
  true: "the source has this log",
  invented: "a forgery. The transaction has no such log",
  displacing: "a forgery. The true log has other content",
  replayed: "a true log from before the guard's first source block, which it must not pay",
  late: "a true log after source.endBlock, which the guard must not pay",
  missing:
    "no endpoint has the transaction. It is a forgery, unless they have pruned it: ask an archive node with --source-rpc",
  unverified: "its block is not final, or the endpoints differ. Repeat the check",
};

const rowOf = (finding: Finding): readonly string[] => [
  finding.verdict,
  finding.kind,
  finding.time ?? `block ${finding.at.block}`,
  formatAmount(finding.amount, finding),
  assetOf(finding.asset),
  finding.to,
  `${finding.transactionHash} ${finding.ordinal}`,
];
