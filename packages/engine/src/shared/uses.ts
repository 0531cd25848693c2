import type { Recover, Verify } from "@quorate/core";
import type { Chain, Clock, ClusterConfig, Logger, TallyStore } from "@quorate/core/ports";
import type { Problems } from "@quorate/core/runtime";
import type { TallyView } from "./tally/tally-view.ts";

/**
 * The dependencies shared by the parts of node and submitter. Each part picks those it uses. A part
 * that may call only some methods of a port declares that port itself.
 */
export interface Common {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly problems: Problems;
  readonly verify: Verify;
  readonly recover: Recover;
  readonly config: () => ClusterConfig;
  readonly view: TallyView;
  readonly store: TallyStore;
  readonly chain: Chain;
}

/** Selects dependencies by name, for a component that both the node and the submitter may run. */
export type Uses<Name extends keyof Common> = Pick<Common, Name>;

export type Options = { readonly signal: AbortSignal };
