// Whether a consumer belongs to a route. These rules are pure.

import { logHashOf, logKeyOf, numberLogs, type ObservedLog, type Route } from "@quorate/chain-evm";
import { type ConsumerSource, differencesFromRoute } from "@quorate/chain-evm/internal";
import type { SourceLog } from "@quorate/chain-evm/source";
import type { Hex } from "@quorate/ports";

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

/** A route with its event, as state files store it. */
export function nameOfRoute(route: Route, topic: Hex): string {
  const { sourceChainId, source, destinationChainId, consumer } = route;
  return [sourceChainId, source, destinationChainId, consumer, topic].join(" ");
}

/** Gives each log its KEY and its hash. @param logs all logs of whole transactions */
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
 * One sentence for each setting that the consumer contradicts. Under another route each true payment
 * would look forged: the watch would pause, and a move would let the deposit be paid again.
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
