// Checks a search of a guard's events against the guard's state, in case all endpoints omit an event.

import { ChainError } from "@quorate/core/ports";
import { RpcFailure } from "@quorate/evm";
import type { ConsumerHistory } from "../../chain/guard/consumer-history.ts";
import type { GuardEvent } from "../../chain/guard/guard-events.ts";
import type { GuardOrigin } from "../../chain/guard/guard-reader.ts";
import { LANDMARK_KINDS, omissionIn } from "../rules/omission.ts";

/** A guard's state at the last block of an event search. */
export interface SearchedGuard {
  readonly history: ConsumerHistory;
  readonly block: number;
  readonly origin: GuardOrigin;
  readonly status: { readonly isPaused: boolean };
  readonly isApprovalGuard: boolean;
}

/**
 * - `consistent`: the guard's state reveals no omission.
 * - `incomplete`: the endpoints omit an event that must exist.
 * - `unconfirmed`: the test needs blocks from before the search, which the endpoints do not serve.
 */
export type Completeness =
  | { readonly kind: "consistent" }
  | { readonly kind: "incomplete" | "unconfirmed"; readonly problem: string };

const CONSISTENT: Completeness = { kind: "consistent" };

/** The kinds of event that a search must include for `checkCompleteness`. */
export const kindsToCheck = ({ isApprovalGuard }: SearchedGuard): readonly GuardEvent["kind"][] =>
  isApprovalGuard ? [...LANDMARK_KINDS, "paid", "held"] : LANDMARK_KINDS;

/**
 * @param events in the chain's order
 * @param fromBlock the first block of the search, or zero if it began at the deployment
 * @throws ChainError
 */
export async function checkCompleteness(
  guard: SearchedGuard,
  events: readonly GuardEvent[],
  fromBlock: number,
): Promise<Completeness> {
  if (!guard.isApprovalGuard) return await checkLandmarks(guard, events, fromBlock);
  const counted = await checkCount(guard, events, fromBlock);
  if (counted.kind !== "unconfirmed") return counted;
  // The guard's event counter can't be compared without historical state, so fall back to checking
  // for its deployment, pause and resume events.
  const landmarks = await checkLandmarks(guard, events, fromBlock);
  return landmarks.kind === "incomplete" ? landmarks : counted;
}

async function checkCount(
  guard: SearchedGuard,
  events: readonly GuardEvent[],
  fromBlock: number,
): Promise<Completeness> {
  const { history, block } = guard;
  const listed = events.filter(({ kind }) => kind === "paid" || kind === "held").length;
  const total = await history.guard.paidAndHeldCount(block);
  if (listed === total) return CONSISTENT;
  const before = Math.min(fromBlock - 1, block);
  const earlier = await readOldState(guard, before, 0, () =>
    history.guard.paidAndHeldCount(before),
  );
  if (earlier === null)
    return {
      kind: "unconfirmed",
      problem: `the endpoints lack the state of block ${before}, so their logs are not compared with the guard's count of payments and holds`,
    };
  if (listed === total - earlier) return CONSISTENT;
  return {
    kind: "incomplete",
    problem: `${logsFrom(fromBlock)} have ${listed} payments and holds, but the guard has counted ${total - earlier}`,
  };
}

/**
 * Checks that the search found the events that the guard's state implies: its deployment, pause or
 * resumption. That event may be older than the searched range, so earlier blocks may be searched
 * too.
 */
async function checkLandmarks(
  guard: SearchedGuard,
  events: readonly GuardEvent[],
  fromBlock: number,
): Promise<Completeness> {
  const { history, block, origin } = guard;
  const { isPaused } = guard.status;
  const resumedAt = isPaused ? await history.guard.resumedAt(block) : 0;
  const lackingIn = async (listed: readonly GuardEvent[]): Promise<string | null> => {
    const pause = listed.findLast(({ kind }) => kind === "paused");
    const pausedAt = pause && resumedAt > 0 ? await history.timeOf(pause.at.block) : null;
    const listing = { events: listed, isFromDeployment: fromBlock === 0, pausedAt };
    return omissionIn(listing, { isPaused, resumedAt });
  };
  const lacking = await lackingIn(events);
  if (lacking === null) return CONSISTENT;
  const incomplete: Completeness = {
    kind: "incomplete",
    problem: `${logsFrom(fromBlock)} lack ${lacking}, so they may lack payments and holds too`,
  };
  // Any of these events proves that the guard entered its current paused or unpaused state within
  // the searched blocks.
  const hasChanged = events.some(({ kind }) =>
    ["paused", "resumed", "paid", "held"].includes(kind),
  );
  if (fromBlock === 0 || hasChanged) return incomplete;

  const before = Math.min(fromBlock - 1, block);
  if (isPaused) {
    const isSamePause = await readOldState(guard, before, false, () =>
      wasInPause(history, before, resumedAt),
    );
    if (isSamePause !== null) return isSamePause ? CONSISTENT : incomplete;
  } else if ((await history.firstBlockOf(origin)) > 0) return CONSISTENT;
  const kinds = isPaused
    ? (["paused", "resumed"] as const)
    : ([...LANDMARK_KINDS, "paid", "held"] as const);
  const earlier = await history.newestEvents({ kinds }, before);
  if (earlier === null)
    return {
      kind: "unconfirmed",
      problem: `a search before block ${fromBlock} did not find ${lacking}, so nothing confirms that the endpoints list all logs`,
    };
  return (await lackingIn([...earlier, ...events])) === null ? CONSISTENT : incomplete;
}

/**
 * Whether, at `block`, the guard was in the pause that followed the resumption at time `resumedAt`.
 */
async function wasInPause(
  { guard }: ConsumerHistory,
  block: number,
  resumedAt: number,
): Promise<boolean> {
  return (await guard.isPaused(block)) && (await guard.resumedAt(block)) === resumedAt;
}

const logsFrom = (block: number): string =>
  block === 0 ? "the endpoints' logs" : `the endpoints' logs from block ${block} on`;

/**
 * Reads the guard's state at an old block. Returns null if the endpoints lack that state, which
 * only archive nodes keep.
 */
async function readOldState<T>(
  { history, origin }: SearchedGuard,
  block: number,
  beforeDeployment: T,
  read: () => Promise<T>,
): Promise<T | null> {
  if (block < 0) return beforeDeployment;
  try {
    if ((await history.guard.origin(block)) !== null) return await read();
  } catch (error) {
    if (error instanceof ChainError || error instanceof RpcFailure) return null;
    throw error;
  }
  // Some nodes answer a call on pruned state with a revert, as if the guard had not existed.
  const deployedAt = await history.firstBlockOf(origin);
  return deployedAt > 0 && deployedAt <= block ? null : beforeDeployment;
}
