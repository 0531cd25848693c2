// Reads a guard's history for the commands, which have no state file.

import type { Hex } from "@quorate/core/ports";
import pMap from "p-map";
import type { GuardEvent } from "../../chain/guard/guard-events.ts";
import { checkCompleteness, kindsToCheck, type SearchedGuard } from "./completeness.ts";
import { type OpenHold, OpenHolds } from "./open-holds.ts";
export interface Search {
  readonly kinds: readonly GuardEvent["kind"][];
  readonly fromBlock: number | undefined;
  /**
   * Lets the search stop early. A full search can take hours on an endpoint that serves few blocks
   * a request.
   */
  readonly isBrief?: boolean;
}

/** Receives a line of progress after each step of a long search. */
export type OnProgress = (text: string) => void;

/** Receives what a search has to say while it runs, so that a later failure loses none of it. */
export interface Reporter {
  readonly onProgress: OnProgress;
  /** Receives each reason to doubt the result, including an early end of a brief search. */
  readonly onWarning: (text: string) => void;
}

/** A brief search stops once it has both read this many pages and run this long. */
const BRIEF = { pages: 500, ms: 20_000 } as const;

export interface Searched {
  readonly fromBlock: number;
  /**
   * The events in chain order, including the kinds that `kindsToCheck` adds for the completeness
   * check.
   */
  readonly events: readonly GuardEvent[];
  /** Why the list of events must be incomplete. Null if there is no sign of that. */
  readonly omission: string | null;
}

/** Searches the guard's events, newest first. @throws ChainError */
export async function searchGuardEvents(
  guard: SearchedGuard,
  { kinds, fromBlock: given, isBrief = false }: Search,
  { onProgress, onWarning }: Reporter,
): Promise<Searched> {
  const { history, origin } = guard;
  const first = given ?? (await history.firstBlockOf(origin));
  const pages: (readonly GuardEvent[])[] = [];
  let fromBlock = first;
  const startMs = performance.now();
  const wanted = [...new Set([...kinds, ...kindsToCheck(guard)])];
  for await (const page of history.events({ kinds: wanted }, first)) {
    pages.push(page.found);
    fromBlock = page.from;
    if (isBrief && pages.length >= BRIEF.pages && performance.now() - startMs >= BRIEF.ms) break;
    onProgress(`searching events: ${fromBlock - first} blocks are left`);
  }
  const events = pages.reverse().flat();
  const isCutShort = fromBlock > first;
  if (isCutShort)
    onWarning(
      `events before block ${fromBlock} are not searched. --from-block ${first} searches all`,
    );
  for (const problem of history.listingProblems) onWarning(problem);
  if (isCutShort) return { fromBlock, events, omission: null };
  const found = await checkCompleteness(guard, events, given ?? 0);
  if (found.kind === "consistent") return { fromBlock, events, omission: null };
  const alternative =
    given === undefined
      ? ". If they have pruned old logs, give a --from-block that they still have"
      : ", or an earlier --from-block or none";
  const problem = `${found.problem}. Give other endpoints with --rpc${alternative}`;
  onWarning(problem);
  return { fromBlock, events, omission: found.kind === "incomplete" ? problem : null };
}

/**
 * The payments that the guard still holds, in chain order.
 * @param events must include the kinds `held` and `moved`
 */
export async function openHoldsAmong(
  events: readonly GuardEvent[],
  { history, block }: SearchedGuard,
): Promise<OpenHold[]> {
  const holds = new OpenHolds();
  const lastMove = events.findLastIndex(({ kind }) => kind === "moved");
  for (const event of events.slice(lastMove + 1)) holds.note(event);
  const { candidates } = holds;
  const times = await inTurns(candidates, (logHash) => history.guard.holdOf(logHash, block));
  for (const [at, logHash] of candidates.entries())
    holds.resolve(logHash, times[at]?.until ?? null);
  return holds.confirmed.sort((a, b) => a.at.block - b.at.block);
}

/**
 * The hash of the event log that the owner has settled outside the bridge under this deposit key,
 * or null.
 */
export async function settledHashOf(
  { history, block, isApprovalGuard }: SearchedGuard,
  key: Hex,
): Promise<Hex | null> {
  return isApprovalGuard ? await history.guard.settledHashOf(key, block) : null;
}

/** Maximum concurrent requests: enough to hide latency, but within a free provider's rate limit. */
const REQUESTS_AT_ONCE = 8;

export function inTurns<T, R>(items: readonly T[], ask: (item: T) => Promise<R>): Promise<R[]> {
  return pMap(items, ask, { concurrency: REQUESTS_AT_ONCE });
}
