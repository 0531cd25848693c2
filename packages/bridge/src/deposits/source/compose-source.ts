import { ok } from "@quorate/core";
import type { Clock, Hex, Logger, MetricsFactory } from "@quorate/core/ports";
import { majorityOf } from "@quorate/evm";
import type { ObserverSettings } from "@quorate/platform/settings";
import { type ArgumentFilter, argumentFilterOf } from "../../chain/source/argument-filter.ts";
import { eventTopicOf } from "../../chain/source/event-topic.ts";
import { LogEndpoint } from "../../chain/source/log-endpoint.ts";
import { SourceSettingError } from "../errors.ts";
import { AgreedSource, type AgreedSourceDependencies } from "./agreed-source.ts";

export interface Environment {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: MetricsFactory;
}

/** The source chain's client, and the topic of the event to read. */
export interface SourceConnection {
  readonly topic: Hex;
  readonly source: AgreedSource;
}

/**
 * Converts `source.where` into a filter on log topics. Undefined if no filter is configured.
 * @throws SourceSettingError
 */
export function filterOf({ event, where }: ObserverSettings["source"]): ArgumentFilter | undefined {
  if (where === undefined || Object.keys(where).length === 0) return undefined;
  const filter = argumentFilterOf(event, where);
  if (filter.ok) return filter.value;
  throw new SourceSettingError(filter.error);
}

/**
 * Creates the source chain's client without sending a request. `source.where` applies only if it is
 * passed as `filter`, because a caller that verifies a guard's payments must see every log.
 * @throws SourceSettingError
 */
export function composeSource(
  settings: Omit<ObserverSettings["source"], "idlePollMs"> & {
    readonly listsInsteadOf?: "oversized";
    readonly rank?: "watch";
    /** Replaces `event`, for commands that know only the topic that the guard contract reports. */
    readonly topic?: Hex | undefined;
    readonly filter?: ArgumentFilter | undefined;
  },
  dependencies: AgreedSourceDependencies,
): SourceConnection {
  const topic = settings.topic === undefined ? eventTopicOf(settings.event) : ok(settings.topic);
  if (!topic.ok) throw new SourceSettingError(`source.event ${topic.error}`);
  const endpoints = settings.rpcUrls.map(
    (url) => new LogEndpoint({ ...settings, url, topic: topic.value }, dependencies),
  );
  const quorum = settings.quorum ?? majorityOf(endpoints.length);
  const source = new AgreedSource(endpoints, quorum, dependencies, settings.filter);
  return { topic: topic.value, source };
}
