import type { Clock, Counter } from "@quorate/core/ports";
import type { Problems } from "@quorate/core/runtime";
import { type Answer as AnswerOf, Panel as PanelOf, type Question } from "@quorate/evm";
import type { LogEndpoint } from "../../chain/source/log-endpoint.ts";
import { Doubt } from "../errors.ts";

export type Answer<T> = AnswerOf<LogEndpoint, T>;

/**
 * The part of the multi-endpoint client that scanners use. This shape is released API, through the
 * observer's `Connections`.
 */
export interface Panel {
  readonly endpoints: readonly LogEndpoint[];
  readonly quorum: number;
  /**
   * Sends a request to the endpoints, and returns the answers of at least a quorum.
   * @throws Doubt
   */
  ask<T>(
    endpoints: readonly LogEndpoint[],
    question: Question<LogEndpoint, T>,
    signal: AbortSignal,
  ): Promise<readonly Answer<T>[]>;
  agreeing<T>(answers: readonly Answer<T>[], partOf?: (value: T) => unknown): readonly Answer<T>[];
  blame(endpoint: LogEndpoint, kind: "failed" | "contradicted", problem: string): void;
  clear(endpoint: LogEndpoint): void;
  nameOf(endpoint: LogEndpoint): string;
}

export interface PanelDependencies {
  readonly clock: Clock;
  readonly problems: Problems;
  readonly counters: { readonly endpointFaults: Counter<"kind"> };
}

/**
 * Creates a scanner's multi-endpoint client. Each endpoint gets a check in `/ready`, and a missed
 * quorum throws `Doubt`.
 */
export function openPanel(
  endpoints: readonly LogEndpoint[],
  quorum: number,
  { clock, problems, counters }: PanelDependencies,
): Panel {
  const panel: Panel = new PanelOf(endpoints, quorum, {
    clock,
    errorOf: (message) => new Doubt(message),
    onHealth: (endpoint, fault) => {
      if (fault !== null) counters.endpointFaults.inc({ kind: fault.kind });
      problems.set(panel.nameOf(endpoint), fault?.problem ?? null);
    },
  });
  return panel;
}
