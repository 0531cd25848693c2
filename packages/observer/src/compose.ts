import { createNodeClient, type NodeClient } from "@quorate/api";
import type { Route } from "@quorate/chain-evm";
import { eventTopicOf, LogEndpoint } from "@quorate/chain-evm/source";
import { roleOfToken } from "@quorate/http";
import type { Clock, Hex, Logger, MetricsFactory } from "@quorate/ports";
import { type ObserverSettings, readSecret } from "@quorate/settings";
import { ObserverError } from "./errors.ts";
import { Health } from "./health.ts";
import { type ObserverCounters, observerCounters } from "./metrics.ts";
import { AgreedSource } from "./source/agreed-source.ts";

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

/** Makes the clients of the source and the node. It sends no request. @throws ObserverError, SettingFileError */
export function composeConnections(
  settings: ObserverSettings,
  environment: Environment,
): Connections {
  const { source, destination, node } = settings;
  const topic = eventTopicOf(source.event);
  if (!topic.ok) throw new ObserverError(`source.event ${topic.error}`);
  const token = readSecret(node.tokenFile, "token file");
  if (roleOfToken(token) === null)
    throw new ObserverError(
      `${node.tokenFile} holds no token. Make one with \`quorate token create\``,
    );
  const health = new Health(environment);
  const counters = observerCounters(environment.metrics);
  const endpoints = source.rpcUrls.map(
    (url) => new LogEndpoint({ ...source, url, topic: topic.value }, environment),
  );
  const quorum = source.quorum ?? Math.floor(endpoints.length / 2) + 1;
  if (quorum === 1)
    environment.logger.warn(
      "a single endpoint is trusted: a wrong log from it can get this trustee banned",
    );
  return {
    ...environment,
    route: {
      sourceChainId: source.chainId,
      source: source.address,
      destinationChainId: destination.chainId,
      consumer: destination.consumer,
    },
    topic: topic.value,
    source: new AgreedSource(endpoints, quorum, { clock: environment.clock, health, counters }),
    node: createNodeClient({ url: node.url, token }),
    health,
    counters,
  };
}
