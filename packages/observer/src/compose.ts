import { createNodeClient, type NodeClient } from "@quorate/api";
import type { Route } from "@quorate/chain-evm";
import { eventTopicOf, LogEndpoint } from "@quorate/chain-evm/source";
import { roleOfToken } from "@quorate/http";
import type { Clock, Hex, Logger, MetricsFactory } from "@quorate/ports";
import { type ObserverSettings, readSecret } from "@quorate/settings";
import { ObserverError } from "./errors.ts";
import { Health } from "./health.ts";
import { type ObserverCounters, observerCounters } from "./metrics.ts";
import { AgreedSource, type AgreedSourceDependencies } from "./source/agreed-source.ts";

export interface Environment {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
}

/** What the observer and its dry run share. */
export interface Connections extends Environment {
  readonly route: Route;
  readonly topic: Hex;
  readonly source: AgreedSource;
  readonly node: NodeClient;
  readonly health: Health;
  readonly counters: ObserverCounters;
}

/** The source chain, for any reader of it. */
export interface SourceConnection {
  readonly topic: Hex;
  readonly source: AgreedSource;
}

/** Makes the client of the source. It sends no request. @throws ObserverError */
export function composeSource(
  settings: ObserverSettings["source"] & { readonly listsInsteadOf?: "oversized" },
  dependencies: AgreedSourceDependencies,
): SourceConnection {
  const topic = eventTopicOf(settings.event);
  if (!topic.ok) throw new ObserverError(`source.event ${topic.error}`);
  const endpoints = settings.rpcUrls.map(
    (url) => new LogEndpoint({ ...settings, url, topic: topic.value }, dependencies),
  );
  const quorum = settings.quorum ?? Math.floor(endpoints.length / 2) + 1;
  return { topic: topic.value, source: new AgreedSource(endpoints, quorum, dependencies) };
}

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

/** Makes the clients of the source and the node. It sends no request. @throws ObserverError, SettingFileError */
export function composeConnections(
  settings: ObserverSettings,
  environment: Environment,
): Connections {
  const { node } = settings;
  const health = new Health(environment);
  const counters = observerCounters(environment.metrics);
  const { topic, source } = composeSource(settings.source, { ...environment, health, counters });
  const token = readSecret(node.tokenFile, "token file");
  if (roleOfToken(token) === null)
    throw new ObserverError(
      `${node.tokenFile} holds no token. Make one with \`quorate token create\``,
    );
  if (source.panel.quorum === 1)
    environment.logger.warn(
      "a single endpoint is trusted: a wrong log from it can get this trustee banned",
    );
  return {
    ...environment,
    route: routeOf(settings),
    topic,
    source,
    node: createNodeClient({ url: node.url, token }),
    health,
    counters,
  };
}
