import type { GuardEvent, HoldTimes, PaymentEvent } from "@quorate/chain-evm/internal";
import { claimsAmong } from "@quorate/deposits/internal";
import { flag } from "../../command.ts";
import { wholeNumber } from "../../options.ts";
import type { Output } from "../../terminal.ts";
import type { GuardAccess } from "./route-access.ts";

export const FROM_BLOCK = flag(
  "--from-block <number>",
  "search the guard's events from this block on; else from its deployment",
  wholeNumber(0, Number.MAX_SAFE_INTEGER),
);

export interface Search {
  readonly kinds: readonly GuardEvent["kind"][];
  readonly fromBlock: number | undefined;
  /** An endpoint that serves few blocks a request can make a whole search take hours. */
  readonly isBrief?: boolean;
}

const PROGRESS_MS = 5_000;
/** A brief search ends once it has had both. */
const BRIEF = { pages: 500, ms: 20_000 } as const;

/** Tells of progress, but at most every few seconds, and not at once. */
export function pacedNotes(out: Output): (text: string) => void {
  let notedMs = performance.now();
  return (text) => {
    if (performance.now() - notedMs < PROGRESS_MS) return;
    notedMs = performance.now();
    out.note(text);
  };
}

/** The events in the chain's order. It warns if a brief search has not reached the first block. */
export async function searchEvents(
  { history, origin }: GuardAccess,
  { kinds, fromBlock: given, isBrief = false }: Search,
  out: Output,
): Promise<{ readonly fromBlock: number; readonly events: readonly GuardEvent[] }> {
  const first = given ?? (await history.firstBlockOf(origin));
  const pages: (readonly GuardEvent[])[] = [];
  let fromBlock = first;
  const startMs = performance.now();
  const note = pacedNotes(out);
  for await (const page of history.events({ kinds }, first)) {
    pages.push(page.found);
    fromBlock = page.from;
    if (isBrief && pages.length >= BRIEF.pages && performance.now() - startMs >= BRIEF.ms) break;
    note(`searching events: ${fromBlock - first} blocks are left`);
  }
  if (fromBlock > first)
    out.warn(
      `events before block ${fromBlock} are not searched. --from-block ${first} searches all`,
    );
  return { fromBlock, events: pages.reverse().flat() };
}

/** @param events must have the kinds `held` and `moved` */
export async function openHoldsAmong(
  events: readonly GuardEvent[],
  { history, block }: GuardAccess,
): Promise<(PaymentEvent & HoldTimes)[]> {
  const holds = await inTurns(claimsAmong(events).held, async (event) => {
    const times = await history.guard.holdOf(event.logHash, block);
    return times === null ? [] : [{ ...event, ...times }];
  });
  return holds.flat();
}

/** Requests at once: enough to hide their latency, and within a free provider's rate. */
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
