// Pure rules for routes: their names, the ids of their event logs, and whether a consumer matches a
// route.

import type { Hex } from "@quorate/core/ports";
import { type ConsumerSource, differencesFromRoute } from "../../chain/consumer/consumer-views.ts";
import {
  logHashOf,
  logKeyOf,
  numberLogs,
  type ObservedLog,
  type Route,
} from "../../chain/consumer/ids.ts";
import type { SourceLog } from "../../chain/source/source-shapes.ts";

export function routeOf(settings: {
  readonly source: { readonly chainId: number; readonly address: string };
  readonly destination: { readonly chainId: number; readonly consumer: string };
}): Route {
  const { source, destination } = settings;
  return {
    sourceChainId: source.chainId,
    source: source.address,
    destinationChainId: destination.chainId,
    consumer: destination.consumer,
  };
}

/** The string that identifies a route and its event in state files. */
export function nameOfRoute(route: Route, topic: Hex): string {
  const { sourceChainId, source, destinationChainId, consumer } = route;
  return [sourceChainId, source, destinationChainId, consumer, topic].join(" ");
}

/**
 * Adds each event log's key and content hash.
 * @param logs must include all of each transaction's logs of the event, because a key depends on
 * the log's position among them
 */
export function withIds(
  route: Route,
  logs: readonly SourceLog[],
): readonly (SourceLog & ObservedLog & { readonly key: Hex; readonly hash: Hex })[] {
  return numberLogs(logs).map((log) => ({
    ...log,
    key: logKeyOf(route, log),
    hash: logHashOf(route, log),
  }));
}

const SETTING_OF_VIEW = {
  sourceChainId: "source.chainId",
  source: "source.address",
  sourceEvent: "the topic of source.event",
};

/**
 * Describes each route setting that contradicts the consumer contract. With a wrong route, every
 * genuine payment would look forged: the watch would pause the guard, and the recovery would let
 * those deposits be paid again.
 */
export function mismatchesOf(
  consumer: ConsumerSource,
  route: Route,
  topic: string,
): readonly string[] {
  return differencesFromRoute(consumer, route, topic).map(
    ({ view, found, expected }) =>
      `its ${view} is ${found}, but ${SETTING_OF_VIEW[view]} is ${expected}`,
  );
}
