import type { Hex } from "@quorate/core/ports";
import { Problems } from "@quorate/core/runtime";
import { majorityOf } from "@quorate/evm";
import type { ObserverSettings, WatchSettings } from "@quorate/platform/settings";
import type { Route } from "../../chain/consumer/ids.ts";
import { NOTICE_TOPICS, PAYMENT_TOPICS } from "../../chain/guard/guard-events.ts";
import type { GuardOrigin } from "../../chain/guard/guard-reader.ts";
import { LogEndpoint } from "../../chain/source/log-endpoint.ts";
import { mismatchesOf, routeOf } from "../../deposits/rules/route.ts";
import { AgreedSource } from "../../deposits/source/agreed-source.ts";
import { composeSource, type Environment } from "../../deposits/source/compose-source.ts";
import { ObserverError } from "../errors.ts";
import { refuseSoleProvider } from "../sole-provider.ts";
import type { WatchedChain } from "./chain-follower.ts";
import { GuardWitness } from "./guard-witness.ts";
import type { ApprovingGuardian } from "./guardian.ts";
import { type WatchCounters, watchCounters } from "./metrics.ts";

export type WatchedSettings = ObserverSettings & { readonly watch: WatchSettings };

/** The connections that the watch and `doctor` use. None of them is shared with the voter. */
export interface WatchConnections extends Environment {
  readonly route: Route;
  readonly topic: Hex;
  readonly source: WatchedChain;
  readonly destination: WatchedChain;
  readonly guard: GuardWitness;
  readonly guardian: ApprovingGuardian;
  readonly problems: Problems;
  readonly counters: WatchCounters;
}

/** Makes the clients of both chains. It sends no request. @throws ObserverError */
export function composeWatch(
  settings: WatchedSettings,
  guardian: ApprovingGuardian,
  environment: Environment,
): WatchConnections {
  refuseSoleProvider("source", settings.source);
  refuseSoleProvider("watch", settings.watch);
  const counters = watchCounters(environment.metrics);
  const partOf = (watch: string) => {
    const own = { ...environment, logger: environment.logger.child({ watch }), counters };
    return { ...own, problems: new Problems(own) };
  };
  const ofSource = partOf("source");
  // Fall back to `eth_getLogs` for oversized receipts, because a thief can name a transaction whose
  // receipt is too large to read, or send its own calls in one.
  const { topic, source } = composeSource(
    { ...settings.source, listsInsteadOf: "oversized", rank: "watch" },
    ofSource,
  );

  const ofDestination = partOf("destination");
  const { chainId, consumer } = settings.destination;
  const newest = { kind: "confirmations", blocks: 0 } as const;
  const topics = [...PAYMENT_TOPICS, ...NOTICE_TOPICS];
  const events = { chainId, address: consumer, topic: topics, finality: newest };
  // An incomplete `eth_getLogs` list can't cause a false pause on this chain, because each guard
  // event states its source log's position explicitly.
  const options = {
    ...settings.watch,
    ...events,
    listsInsteadOf: "failed",
    rank: "watch",
  } as const;
  const endpoints = settings.watch.rpcUrls.map(
    (url) => new LogEndpoint({ ...options, url }, environment),
  );
  const quorum = settings.watch.quorum ?? majorityOf(endpoints.length);
  const destination = new AgreedSource(endpoints, quorum, ofDestination);
  return {
    ...partOf("guard"),
    route: routeOf(settings),
    topic,
    source: { ...ofSource, source },
    destination: { ...ofDestination, source: destination },
    guard: new GuardWitness(destination, { guard: consumer, guardian: guardian.address }),
    guardian,
  };
}

/**
 * Reads the parameters that the guard was deployed with.
 * @throws ObserverError if the consumer is not a guard for this route
 * @throws Doubt if the read is inconclusive
 */
export async function readOwnGuard(
  { guard, route, topic }: WatchConnections,
  signal: AbortSignal,
): Promise<GuardOrigin> {
  const origin = await guard.origin(signal);
  if (origin === null)
    throw new ObserverError(
      `destination.consumer ${route.consumer} is not a QuorateGuard. Correct it, or remove the settings of watch from this route`,
    );
  const differences = mismatchesOf(origin, route, topic);
  if (differences.length === 0) return origin;
  throw new ObserverError(
    `the guard ${route.consumer} belongs to another route: ${differences.join("; ")}`,
  );
}
