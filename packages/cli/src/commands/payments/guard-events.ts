import type { GuardEvent, HoldTimes, PaymentEvent } from "@quorate/chain-evm/internal";
import { claimsAmong, LANDMARK_KINDS, omissionIn } from "@quorate/deposits/internal";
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

export interface Searched {
  readonly fromBlock: number;
  /** In the chain's order, with those of `LANDMARK_KINDS`. */
  readonly events: readonly GuardEvent[];
  /** Why they can't be all. Null if nothing says so. */
  readonly omission: string | null;
}

/** It warns of an omission, and if a brief search has not reached the first block. */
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
  const wanted = [...new Set([...kinds, ...LANDMARK_KINDS])];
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
  const omission = fromBlock > first ? null : await findOmission(access, events, given);
  if (omission !== null) out.warn(omission);
  return { fromBlock, events, omission };
}

async function findOmission(
  { history, origin, status, block }: GuardAccess,
  events: readonly GuardEvent[],
  fromBlock: number | undefined,
): Promise<string | null> {
  const { isPaused } = status;
  const pause = isPaused ? events.findLast(({ kind }) => kind === "paused") : undefined;
  const resumedAt = pause === undefined ? 0 : await history.guard.resumedAt(block);
  const listing = {
    events,
    isFromDeployment: fromBlock === undefined || fromBlock === 0,
    listsDeployment: events.length === 0 && (await history.firstBlockOf(origin)) > 0,
    pausedAt: pause !== undefined && resumedAt > 0 ? await history.timeOf(pause.at.block) : null,
  };
  const lacking = omissionIn(listing, { isPaused, resumedAt });
  if (lacking === null) return null;
  const [where, or] =
    fromBlock === undefined
      ? ["", ". If they have pruned old logs, give a --from-block that they still have"]
      : [` from block ${fromBlock} on`, ", or an earlier --from-block"];
  return `the endpoints' logs${where} lack ${lacking}, so they may lack payments and holds too. Give other endpoints with --rpc${or}`;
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
