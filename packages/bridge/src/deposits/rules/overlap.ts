// Pure rules that detect whether two routes could accept the same source event. Each consumer
// tracks an event under its own key, so both would pay it, and neither contract could notice.

import type { Hex } from "@quorate/core/ports";
import type { Route } from "../../chain/consumer/ids.ts";
import { type ArgumentFilter, argumentFilterOf } from "../../chain/source/argument-filter.ts";
import { eventTopicOf } from "../../chain/source/event-topic.ts";
import { SourceSettingError } from "../errors.ts";
import { nameOfRoute, routeOf } from "./route.ts";

/** Logs of one event, selected by their blocks and indexed arguments. */
interface Selection {
  readonly startBlock: number;
  /** Infinity for a route without an end. */
  readonly endBlock: number;
  readonly filter: ArgumentFilter["topics"];
}

/** The source events that a route accepts. */
export interface Coverage extends Route, Selection {
  readonly topic: Hex;
  /** The consumers that are declared to act on the same source events. */
  readonly sharedWith: readonly string[];
}

export interface Overlap {
  readonly other: Coverage;
  /** True if the route is new, or a change of its settings created or widened the overlap. */
  readonly isNew: boolean;
}

interface CoverageSettings {
  readonly source: {
    readonly chainId: number;
    readonly address: string;
    readonly event: string;
    readonly startBlock: number;
    readonly endBlock?: number | undefined;
    readonly where?: Parameters<typeof argumentFilterOf>[1] | undefined;
    readonly sharedWith?: readonly string[] | undefined;
  };
  readonly destination: { readonly chainId: number; readonly consumer: string };
}

/** @throws SourceSettingError for an invalid event or filter */
export function coverageOf(settings: CoverageSettings): Coverage {
  const { event, startBlock, endBlock = Infinity, where = {}, sharedWith = [] } = settings.source;
  const topic = eventTopicOf(event);
  if (!topic.ok) throw new SourceSettingError(`source.event ${topic.error}`);
  const filter = argumentFilterOf(event, where);
  if (!filter.ok) throw new SourceSettingError(filter.error);
  const selection = { startBlock, endBlock, filter: filter.value.topics };
  return { ...routeOf(settings), topic: topic.value, ...selection, sharedWith };
}

export const routeKeyOf = (coverage: Coverage): string => nameOfRoute(coverage, coverage.topic);

/**
 * Merges a route's earlier and current coverage into all events that it may ever have accepted.
 * Raising the start block or narrowing the filter does not undo payments, so the wider value is
 * kept. The new end block applies, because observers refuse an end that is behind their cursor.
 */
export function accumulate(before: Coverage | undefined, now: Coverage): Coverage {
  if (before === undefined) return now;
  const filter = now.filter.map((kept, at) => {
    const earlier = before.filter[at];
    return kept && earlier ? [...new Set([...earlier, ...kept])] : null;
  });
  return { ...now, startBlock: Math.min(before.startBlock, now.startBlock), filter };
}

/**
 * The overlaps that neither route declares in `source.sharedWith`.
 * @param before the coverage of `own` before this change
 */
export function undeclaredOverlaps(
  own: Coverage,
  others: readonly Coverage[],
  before?: Coverage,
): readonly Overlap[] {
  return others.flatMap((other) => {
    const isDeclared =
      own.sharedWith.includes(other.consumer) || other.sharedWith.includes(own.consumer);
    const common = commonLogs(own, other);
    if (common === null || isDeclared || routeKeyOf(own) === routeKeyOf(other)) return [];
    return [{ other, isNew: before === undefined || !contains(before, common) }];
  });
}

function commonLogs(a: Coverage, b: Coverage): Selection | null {
  const isSameEvent =
    a.sourceChainId === b.sourceChainId && a.source === b.source && a.topic === b.topic;
  const startBlock = Math.max(a.startBlock, b.startBlock);
  const endBlock = Math.min(a.endBlock, b.endBlock);
  if (!isSameEvent || startBlock > endBlock) return null;
  const filter = Array.from({ length: Math.max(a.filter.length, b.filter.length) }, (_, at) => {
    const ofB = b.filter[at] ?? null;
    return a.filter[at]?.filter((topic) => ofB === null || ofB.includes(topic)) ?? ofB;
  });
  return filter.some((kept) => kept?.length === 0) ? null : { startBlock, endBlock, filter };
}

function contains(outer: Selection, inner: Selection): boolean {
  if (inner.startBlock < outer.startBlock || inner.endBlock > outer.endBlock) return false;
  return outer.filter.every(
    (kept, at) => kept === null || inner.filter[at]?.every((topic) => kept.includes(topic)),
  );
}

/**
 * An error message for two overlapping routes, with their block ranges, the consequence and the
 * remedies.
 * @param origin where the other route was found
 */
export function describeOverlap(own: Coverage, other: Coverage, origin: string): string {
  return (
    `this route takes ${blocksOf(own)}, and the consumer ${other.consumer} (${origin}) takes ${blocksOf(other)} of the same event, ` +
    `so deposits would be paid twice. ${remedyFor(own, other)}. ` +
    `Only if both may act on the same logs, add "${other.consumer}" to the list source.sharedWith`
  );
}

function remedyFor(own: Coverage, other: Coverage): string {
  if (other.endBlock < own.endBlock) return `Set source.startBlock to ${other.endBlock + 1}`;
  return "Give the older route a source.endBlock, and set the newer one's source.startBlock to the next block";
}

const blocksOf = ({ startBlock, endBlock }: Selection): string =>
  endBlock === Infinity ? `all blocks from ${startBlock}` : `blocks ${startBlock} to ${endBlock}`;
