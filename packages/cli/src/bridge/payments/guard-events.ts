import type { GuardEvent } from "@quorate/chain-evm/internal/bridge";
import {
  checkCompleteness,
  kindsToCheck,
  type OpenHold,
  OpenHolds,
} from "@quorate/deposits/internal";
import { flag } from "../../shell/command.ts";
import { wholeNumber } from "../../shell/options.ts";
import type { Output } from "../../shell/terminal.ts";
import type { GuardAccess } from "./route-access.ts";

export const FROM_BLOCK = flag(
  "--from-block <number>",
  "search the guard's events from this block on (default: from its deployment)",
  wholeNumber(0, Number.MAX_SAFE_INTEGER),
);

export interface Search {
  readonly kinds: readonly GuardEvent["kind"][];
  readonly fromBlock: number | undefined;
  /**
   * Lets the search stop early. A full search can take hours on an endpoint that serves few blocks
   * a request.
   */
  readonly isBrief?: boolean;
}

const PROGRESS_MS = 5_000;
/** A brief search stops once it has both read this many pages and run this long. */
const BRIEF = { pages: 500, ms: 20_000 } as const;

/**
 * Returns a function that prints progress at most every `PROGRESS_MS`, and not before the first
 * interval has passed.
 */
export function pacedNotes(out: Output): (text: string) => void {
  let notedMs = performance.now();
  return (text) => {
    if (performance.now() - notedMs < PROGRESS_MS) return;
    notedMs = performance.now();
    out.note(text);
  };
}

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

/**
 * Searches the guard's events, newest first. Warns if endpoints omit events, or if a brief search
 * stops before the first block.
 */
export async function searchEvents(
  access: GuardAccess,
  { kinds, fromBlock: given, isBrief = false }: Search,
  out: Output,
): Promise<Searched> {
  const { history, origin } = access;
  const first = given ?? (await history.firstBlockOf(origin));
  const pages: (readonly GuardEvent[])[] = [];
  let fromBlock = first;
  const startMs = performance.now();
  const note = pacedNotes(out);
  const wanted = [...new Set([...kinds, ...kindsToCheck(access)])];
  for await (const page of history.events({ kinds: wanted }, first)) {
    pages.push(page.found);
    fromBlock = page.from;
    if (isBrief && pages.length >= BRIEF.pages && performance.now() - startMs >= BRIEF.ms) break;
    note(`searching events: ${fromBlock - first} blocks are left`);
  }
  if (fromBlock > first)
    out.warn(
      `events before block ${fromBlock} are not searched. --from-block ${first} searches all`,
    );
  const events = pages.reverse().flat();
  for (const problem of history.listingProblems) out.warn(problem);
  const found = fromBlock > first ? null : await checkCompleteness(access, events, given ?? 0);
  if (found === null || found.kind === "consistent") return { fromBlock, events, omission: null };
  const alternative =
    given === undefined
      ? ". If they have pruned old logs, give a --from-block that they still have"
      : ", or an earlier --from-block or none";
  const problem = `${found.problem}. Give other endpoints with --rpc${alternative}`;
  out.warn(problem);
  return { fromBlock, events, omission: found.kind === "incomplete" ? problem : null };
}

/**
 * The payments that the guard still holds, in chain order.
 * @param events must include the kinds `held` and `moved`
 */
export async function openHoldsAmong(
  events: readonly GuardEvent[],
  { history, block }: GuardAccess,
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

/** Maximum concurrent requests: enough to hide latency, but within a free provider's rate limit. */
const REQUESTS_AT_ONCE = 8;

export async function inTurns<T, R>(
  items: readonly T[],
  ask: (item: T) => Promise<R>,
): Promise<R[]> {
  const answers: R[] = [];
  for (let from = 0; from < items.length; from += REQUESTS_AT_ONCE)
    answers.push(...(await Promise.all(items.slice(from, from + REQUESTS_AT_ONCE).map(ask))));
  return answers;
}
