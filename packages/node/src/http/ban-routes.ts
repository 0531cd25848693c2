import { type BanView, NODE_API } from "@quorate/api";
import { evidenceIdText, evidenceTxId, isoTime, type PeerId } from "@quorate/core";
import type { BanEntry } from "@quorate/ports";
import { type OpsServer, serve } from "@quorate/telemetry";

export interface BanContext {
  readonly node: { readonly view: { readonly banRecords: ReadonlyMap<PeerId, BanEntry> } };
}

/** `GET /v1/bans`: the bans in force, each verified by this node. */
export function addBanRoutes(app: OpsServer["app"], { node }: BanContext): void {
  serve(app, NODE_API.routes.bans, () => ({
    bans: [...node.view.banRecords.values()].map(banJson),
  }));
}

function banJson({ peerId, nodeId, reason, grade, bannedAtMs, evidence }: BanEntry): BanView {
  const txId = evidenceTxId(evidence);
  const evidenceId = txId === null ? null : evidenceIdText({ txId, peerId, type: reason });
  return { peerId, nodeId, reason, grade, bannedAt: isoTime(bannedAtMs), evidenceId };
}
