import type { Charters } from "@quorate/core";
import type { Gossip, VoteSigner } from "@quorate/core/ports";
import type { NodeMetrics } from "../shared/monitoring/metrics.ts";
import type { Common } from "../shared/uses.ts";
import type { VoteSpans } from "./monitoring/vote-spans.ts";

interface OfNode extends Common {
  readonly metrics: NodeMetrics;
  readonly signer: VoteSigner;
  readonly gossip: Gossip;
  readonly sets: () => Charters;
  readonly spans?: VoteSpans | undefined;
}

/** Selects dependencies by name, from those available in a trustee's node. */
export type NodeUses<Name extends keyof OfNode> = Pick<OfNode, Name>;
