import { majorityOf } from "@quorate/chain-evm/internal";
import { eventTopicOf, LogEndpoint } from "@quorate/chain-evm/source";
import type { Clock, Hex, Logger, MetricsFactory } from "@quorate/ports";
import type { ObserverSettings } from "@quorate/settings";
import { SourceSettingError } from "../errors.ts";
import { AgreedSource, type AgreedSourceDependencies } from "./agreed-source.ts";

export interface Environment {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
}

/** The source chain, for any reader of it. */
export interface SourceConnection {
  readonly topic: Hex;
  readonly source: AgreedSource;
}

/** Makes the client of the source. It sends no request. @throws SourceSettingError */
export function composeSource(
  settings: ObserverSettings["source"] & {
    readonly listsInsteadOf?: "oversized";
    readonly rank?: "watch";
  },
  dependencies: AgreedSourceDependencies,
): SourceConnection {
  const topic = eventTopicOf(settings.event);
  if (!topic.ok) throw new SourceSettingError(`source.event ${topic.error}`);
  const endpoints = settings.rpcUrls.map(
    (url) => new LogEndpoint({ ...settings, url, topic: topic.value }, dependencies),
  );
  const quorum = settings.quorum ?? majorityOf(endpoints.length);
  return { topic: topic.value, source: new AgreedSource(endpoints, quorum, dependencies) };
}
