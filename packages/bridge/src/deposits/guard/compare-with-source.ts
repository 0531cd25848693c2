// Decides whether a theft is ruled out, for `quorate guard check`, `resume` and `move`.

import type { Hex } from "@quorate/core/ports";
import { logHashOf, type Route } from "../../chain/consumer/ids.ts";
import type { AssetUnit } from "../../chain/guard/assets.ts";
import type { GuardEvent, PaymentEvent } from "../../chain/guard/guard-events.ts";
import { Doubt } from "../errors.ts";
import { type CheckVerdict, oldClaimsAmong, repeatableClaimsAmong } from "../rules/theft.ts";
import { paymentsAmong, verdictOn } from "../rules/verdict.ts";
import type { AgreedSource } from "../source/agreed-source.ts";
import { findTransaction } from "../source/find-transaction.ts";
import type { Units } from "../standing/units.ts";
import type { SearchedGuard } from "./completeness.ts";
import {
  inTurns,
  openHoldsAmong,
  type Reporter,
  searchGuardEvents,
  settledHashOf,
} from "./search-events.ts";

/** The source chain that a guard pays for. */
export interface GuardSource {
  readonly source: AgreedSource;
  readonly route: Route;
  readonly endBlock: number | undefined;
}

export interface ComparedGuard extends SearchedGuard {
  readonly units: Units;
}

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
  /** Its block's time, in seconds since the Unix epoch. Null if the endpoints do not serve it. */
  readonly timeSeconds: number | null;
}

export interface Comparison {
  readonly fromBlock: number;
  /** How many payments and open holds were compared. */
  readonly compared: number;
  /** The payments and holds that the source chain does not confirm. */
  readonly findings: readonly Finding[];
  /** Why the endpoints may have omitted payments or holds. Null if there is no sign of that. */
  readonly incomplete: string | null;
  /**
   * The block of a move whose earlier recorder the endpoints cannot name, so that everything before
   * it is treated as old. Null if there is no such move.
   */
  readonly unreadMoveBlock: number | null;
}

export interface Scope {
  readonly fromBlock: number | undefined;
  /**
   * Compare only events that could show a theft under the current cluster. That includes cancelled
   * holds, because their records remain in the recorder.
   */
  readonly isOfPresentCluster?: boolean;
  /** Why the guard's endpoints are out of date. Null if there is no sign of that. */
  readonly stall: string | null;
}

/**
 * Looks for forgeries: compares each payment that has not been undone, and each payment that is
 * still held, with the final receipt on the source chain.
 * @param source must list every log, even those that `source.where` excludes
 * @throws ChainError
 */
export async function compareWithSource(
  guard: ComparedGuard,
  source: GuardSource,
  { fromBlock, isOfPresentCluster = false, stall }: Scope,
  reporter: Reporter,
): Promise<Comparison> {
  const kinds = ["paid", "unspent", "held", "moved", "resumed"] as const;
  const searched = await searchGuardEvents(guard, { kinds, fromBlock }, reporter);
  const { events, omission } = searched;
  const lateStart = omission === null ? whyStartIsLate(events, guard, fromBlock) : null;
  if (lateStart !== null) reporter.onWarning(lateStart);
  // If the event search started too late, `guard resume` treats the check as incomplete instead of
  // only warning. After a resume, watches ignore all earlier payments.
  const incomplete = stall ?? omission ?? (isOfPresentCluster ? lateStart : null);
  const moveBlock = events.find(({ kind }) => kind === "moved")?.at.block ?? null;
  const firstRecorder = moveBlock === null ? null : await recorderBefore(moveBlock, guard);
  const isOld = oldClaimsAmong(events, firstRecorder);
  const paid = paymentsAmong(events);
  const claims = isOfPresentCluster
    ? repeatableClaimsAmong(events, firstRecorder)
    : [...paid, ...(await openHoldsAmong(events, guard))];
  let compared = 0;
  const judged = await inTurns(claims, async (claim): Promise<Finding[]> => {
    const verdict = await judge(claim, guard, source);
    reporter.onProgress(`compared ${++compared} of ${claims.length}`);
    if (verdict === "true") return [];
    const timeSeconds = await guard.history.timeOf(claim.at.block);
    const unit = await guard.units.of(claim.asset);
    const isSettled = (await settledHashOf(guard, claim.key)) !== null;
    return [{ ...claim, ...unit, verdict, isOld: isOld(claim, verdict), isSettled, timeSeconds }];
  });
  return {
    fromBlock: searched.fromBlock,
    compared,
    findings: judged.flat(),
    incomplete,
    unreadMoveBlock: firstRecorder === null ? moveBlock : null,
  };
}

export const blocksDeposit = ({ verdict, isSettled }: Finding): boolean =>
  verdict === "displacing" && !isSettled;

/** Whether every payment is true, or belongs to a theft that has been repaired. */
export function isClean({ findings, incomplete }: Comparison): boolean {
  return (
    incomplete === null && findings.every((finding) => finding.isOld && !blocksDeposit(finding))
  );
}

/** Why the guard must stay paused, or null if a theft under the current cluster is ruled out. */
export function obstacleToResume({
  findings,
  incomplete,
}: Comparison): "incomplete" | "unverified" | "forged" | null {
  const standing = findings.filter(({ isOld }) => !isOld);
  if (standing.length === 0) return incomplete === null ? null : "incomplete";
  return standing.every(({ verdict }) => verdict === "unverified") ? "unverified" : "forged";
}

/**
 * Warns if the search starts after the guard's current pause began, and so misses the payments that
 * led to the pause. Otherwise null.
 */
function whyStartIsLate(
  events: readonly GuardEvent[],
  { status }: SearchedGuard,
  fromBlock = 0,
): string | null {
  if (fromBlock === 0 || !status.isPaused || events.some(({ kind }) => kind === "paused"))
    return null;
  return `the guard's present pause is not listed from block ${fromBlock} on, so the payments that led to it are not compared. Give an earlier --from-block`;
}

/**
 * The recorder that the guard used before a move. No event names that recorder, so it is read from
 * the state before the move. Null if that state is unavailable.
 */
async function recorderBefore(moveBlock: number, { history }: SearchedGuard): Promise<Hex | null> {
  const before = await history.guard.status(moveBlock - 1).catch(() => null);
  return before?.recorder ?? null;
}

async function judge(
  claim: PaymentEvent,
  { origin }: SearchedGuard,
  { source, route, endBlock }: GuardSource,
): Promise<CheckVerdict> {
  const { signal } = new AbortController();
  const found = await findTransaction(source, claim.transactionHash, signal).catch(
    (error: unknown) => {
      if (error instanceof Doubt) return null;
      throw error;
    },
  );
  if (found === null || found.kind === "not final") return "unverified";
  if (found.kind === "unknown") return "missing";
  const logHashes = found.logs.map((log) => logHashOf(route, log));
  const transaction = { block: found.block, logHashes };
  return verdictOn(claim, transaction, origin.firstSourceBlock, endBlock);
}
