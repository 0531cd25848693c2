// Describes bridges and deposits in plain words, for `quorate status`, the web page and the list of
// problems. The web page bundles this file, so it imports only types.

import type { NodeStatus } from "../node-answers.ts";
import type { TrackedBridge } from "./tracked-deposits.ts";

export type ObservedGuard = NonNullable<NodeStatus["guards"]>[number];

/** A phrase for each unpaid stage, worded to follow a count, as in "2 waiting for a relay". */
const UNPAID_WORDS: Readonly<Record<string, string>> = {
  voting: "being recorded",
  payable: "waiting for a relay",
  held: "held",
  unapproved: "waiting for approvals",
  paused: "stopped by the pause",
  reverts: "reverting",
  skipped: "overtaken by a later deposit",
  displaced: "displaced by a forged payment",
};

/** A source transaction is usually verified within seconds. It is mentioned after this many ms. */
const UNVERIFIED_MS = 300_000;

/** A bridge's name, or its consumer's address if its route has no name. */
export const bridgeName = ({ name, consumer }: Pick<TrackedBridge, "name" | "consumer">): string =>
  name ?? consumer;

export function guardOfBridge(
  { destinationChainId, consumer }: Pick<TrackedBridge, "destinationChainId" | "consumer">,
  guards: readonly ObservedGuard[] = [],
): ObservedGuard | undefined {
  return guards.find((one) => one.chainId === destinationChainId && one.address === consumer);
}

/** Formats a duration, rounded down to one unit, such as "19 min". */
export function ageInWords(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h`;
  return `${Math.floor(seconds / 86_400)} days`;
}

/**
 * The number of these bridges' unpaid deposits, and the oldest one's age. Null if none is listed.
 */
export function unpaidOf(
  bridges: readonly Pick<TrackedBridge, "unpaid">[],
  nowMs: number,
): { readonly count: number; readonly oldest: string } | null {
  const stages = bridges.flatMap(({ unpaid }) => unpaid);
  if (stages.length === 0) return null;
  const oldestMs = Math.min(...stages.map(({ oldestSeenAt }) => Date.parse(oldestSeenAt)));
  const count = stages.reduce((sum, one) => sum + one.count, 0);
  return { count, oldest: ageInWords(nowMs - oldestMs) };
}

/** Counts a bridge's unpaid deposits by stage, as in "2 waiting for a relay, 1 held". */
export function describeStages({ unpaid }: Pick<TrackedBridge, "unpaid">): string {
  const counts = new Map<string, number>();
  for (const { stage, count } of unpaid) counts.set(stage, (counts.get(stage) ?? 0) + count);
  return Array.from(counts, ([stage, count]) => `${count} ${UNPAID_WORDS[stage] ?? stage}`).join(
    ", ",
  );
}

/**
 * Summarises a bridge's unpaid deposits, as in "3 unpaid, oldest 19 min (2 waiting for a relay, 1
 * held)".
 */
export function describeUnpaid(bridge: TrackedBridge, nowMs: number): string {
  const unpaid = unpaidOf([bridge], nowMs);
  if (unpaid !== null)
    return `${unpaid.count} unpaid, oldest ${unpaid.oldest} (${describeStages(bridge)})`;
  const none = describeUnverified(bridge, nowMs) === null ? "none waiting" : "none listed";
  return `${none}, ${bridge.paid.toLocaleString("en-US")} paid`;
}

function describeUnverified({ unverifiedSince }: TrackedBridge, nowMs: number): string | null {
  const ageMs = unverifiedSince ? nowMs - Date.parse(unverifiedSince) : 0;
  if (ageMs < UNVERIFIED_MS) return null;
  return `a source transaction has been unverified for ${ageInWords(ageMs)}, and its deposits are not counted`;
}

/** Why a bridge's deposit counts may be incomplete or outdated. Null if they are current. */
export function describeDoubt(bridge: TrackedBridge, nowMs: number): string | null {
  const age = (since: string): string => ageInWords(nowMs - Date.parse(since));
  if (bridge.silentSince !== null)
    return `this trustee's observer has not reported for ${age(bridge.silentSince)}`;
  if (bridge.failingSince !== null)
    return `this trustee's observer has failed to check deposits for ${age(bridge.failingSince)}`;
  const unverified = describeUnverified(bridge, nowMs);
  if (unverified !== null) return unverified;
  if (bridge.untracked > 0)
    return `deposits whose payment the consumer does not report: ${bridge.untracked}`;
  return bridge.unchecked > 0 ? `old deposits not checked yet: ${bridge.unchecked}` : null;
}

/**
 * A display name for a guardian, an account that can pause a guard contract: the name of the
 * trustee that reports owning it, or else its address.
 */
export function guardianName(address: string, guard: ObservedGuard | undefined): string {
  const owners = (guard?.watches ?? []).filter(({ report }) => report?.guardian === address);
  return owners.map(({ nodeId }) => nodeId).join(" or ") || address;
}

/**
 * One row of the table of bridges. It is either a route that this trustee's observer tracks, or a
 * reported guard contract that belongs to none of those routes.
 */
export interface BridgeRow {
  readonly name: string;
  readonly consumer: string;
  readonly tracked: TrackedBridge | undefined;
  readonly guard: ObservedGuard | undefined;
  /**
   * Whether the bridge's guard contract is paused. Null if no trustee reports its state and no
   * deposit is blocked by a pause.
   */
  readonly isPaused: boolean | null;
  /** Such as "3 of 4 healthy". Undefined without a guard. */
  readonly watches: string | undefined;
}

type Bridged = Pick<NodeStatus, "bridges" | "guards" | "nodeId" | "trustees">;

/**
 * One row per bridge. A guard that only one other trustee names is left out, because that trustee
 * may have invented it.
 */
export function bridgeRowsOf(status: Bridged): readonly BridgeRow[] {
  const { bridges, guards, nodeId } = status;
  const own = bridges.map((tracked) => rowOf(tracked, tracked, guardOfBridge(tracked, guards)));
  const others = guards
    .filter((guard) => !own.some((row) => row.guard === guard))
    .filter(({ namedBy }) => namedBy === undefined || namedBy.length > 1 || namedBy[0] === nodeId)
    .map((guard) => rowOf({ name: null, consumer: guard.address }, undefined, guard));
  // An offline trustee's last report may be outdated, even if it is recent.
  const offline = status.trustees.filter(({ online }) => !online).map((one) => one.nodeId);
  return [...own, ...others].map((row) => ({
    ...row,
    watches: row.guard && describeWatches(row.guard, offline),
  }));
}

function rowOf(
  named: Pick<TrackedBridge, "name" | "consumer">,
  tracked: TrackedBridge | undefined,
  guard: ObservedGuard | undefined,
): Omit<BridgeRow, "watches"> {
  const isSaid = (kind: string): boolean =>
    guard?.statements.some((one) => one.kind === kind) ?? false;
  const row = { name: bridgeName(named), consumer: named.consumer, tracked, guard };
  if (isSaid("paused")) return { ...row, isPaused: true };
  if (isSaid("unpaused")) return { ...row, isPaused: false };
  return { ...row, isPaused: tracked?.unpaid.some(({ stage }) => stage === "paused") || null };
}

/**
 * The guardians that have not yet approved an overdue timelocked payment (hold), by their trustees'
 * names where those are known.
 */
export function missingApproversOf(guard: ObservedGuard | undefined): readonly string[] {
  const late = (guard?.funds?.awaitingApproval?.first ?? []).filter(({ isLate }) => isLate);
  const missing = new Set(late.flatMap((hold) => hold.missing));
  return [...missing].map((address) => guardianName(address, guard));
}

/**
 * Counts the healthy watches (monitoring processes) of a guard contract, as in "3 of 4 healthy".
 * @param offline the trustees whose watches are not taken to be healthy, whatever they last reported
 */
export function describeWatches(
  { watches }: ObservedGuard,
  offline: readonly string[] = [],
): string {
  const healthy = watches.filter(
    ({ state, nodeId }) => state === "counts" && !offline.includes(nodeId),
  );
  return `${healthy.length} of ${watches.length} healthy`;
}

/**
 * Translates a watch's state for display. The API keeps its released names, such as "counts" for
 * healthy.
 */
export function watchStateInWords(state: ObservedGuard["watches"][number]["state"]): string {
  if (state === "counts") return "healthy";
  return state === "does not count" ? "unhealthy" : state;
}
