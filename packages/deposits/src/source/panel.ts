import { type Answer as AnswerOf, Panel as PanelOf } from "@quorate/chain-evm/internal";
import type { LogEndpoint } from "@quorate/chain-evm/source";
import type { Clock, Counter } from "@quorate/ports";
import { Doubt } from "../errors.ts";
import type { Health } from "../health.ts";

export type Panel = PanelOf<LogEndpoint>;
export type Answer<T> = AnswerOf<LogEndpoint, T>;

export interface PanelDependencies {
  readonly clock: Clock;
  readonly health: Health;
  readonly counters: { readonly endpointFaults: Counter<"kind"> };
}

/** A scanner's panel. Each endpoint has a check in `/ready`, and a missed quorum is a Doubt. */
export function openPanel(
  endpoints: readonly LogEndpoint[],
  quorum: number,
  { clock, health, counters }: PanelDependencies,
): Panel {
  const panel: Panel = new PanelOf(endpoints, quorum, {
    clock,
    errorOf: (message) => new Doubt(message),
    onHealth: (endpoint, fault) => {
      if (fault !== null) counters.endpointFaults.inc({ kind: fault.kind });
      health.report(panel.nameOf(endpoint), fault?.problem ?? null);
    },
  });
  return panel;
}
