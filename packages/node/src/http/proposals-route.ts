import { NODE_API } from "@quorate/api";
import type { OpenProposal } from "@quorate/api/internal";
import { changesOf, checkFollows, isoTime, progressOf, type Recover } from "@quorate/core";
import type { Chain, CharterProposal, CharterStore, Clock } from "@quorate/core/ports";
import { recoverOnce, type TrusteeNode } from "@quorate/engine";
import { type OpsServer, serve } from "@quorate/platform/http";
import { inTime, storeRefusal } from "./store-reads.ts";

export interface ProposalContext {
  readonly node: Pick<TrusteeNode, "set" | "view">;
  readonly store: Pick<CharterStore, "readProposals">;
  readonly chain: Pick<Chain, "domain">;
  readonly clock: Pick<Clock, "nowMs">;
  readonly recover: Recover;
}

/** Adds `GET /v1/proposals`. */
export function addProposalsRoute(app: OpsServer["app"], context: ProposalContext): void {
  // The web page asks every few seconds, and mostly about the same signatures.
  const recover = recoverOnce(context.recover);
  const list = async () => {
    const stored = await context.store.readProposals(inTime());
    return { proposals: stored.flatMap((one) => viewOf(one, { ...context, recover }) ?? []) };
  };
  serve(app, NODE_API.routes.proposals, list, storeRefusal);
}

/** Null for a proposal that is over, and for one without an approval, which any writer can store. */
function viewOf(
  { charter, signatures }: CharterProposal,
  { node: { set, view }, chain, clock, recover }: ProposalContext,
): OpenProposal | null {
  const validUntilMs = charter.validUntilSeconds * 1_000;
  if (validUntilMs < clock.nowMs() || !checkFollows(set, charter).ok) return null;
  const { approved, missing, needed } = progressOf(charter, signatures, set, chain.domain, recover);
  if (approved.length === 0) return null;
  const unbanned = charter.trustees.filter(({ peerId }) => view.bans.get(peerId) === "OPINION");
  return {
    fingerprint: charter.fingerprint,
    epoch: charter.epoch,
    changes: changesOf(set, charter),
    unbans: unbanned.map(({ nodeId }) => nodeId),
    approved,
    missing,
    needed,
    validUntil: isoTime(validUntilMs),
  };
}
