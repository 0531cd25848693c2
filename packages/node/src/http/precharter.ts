import type { Answer, NODE_API, NodeStatus, TransactionView } from "@quorate/api";
import {
  type Charter,
  epochOfBan,
  isoTime,
  type PeerId,
  type Verify,
  verifyEvidence,
} from "@quorate/core";
import { everyCharter, type TrusteeNode } from "@quorate/engine";
import type { BanEntry, ClusterConfig } from "@quorate/ports";

// API fields that exist for clients of the release before charters. They are computed from the
// charters.

type NodeWithCharters = Pick<TrusteeNode, "set" | "config">;
type Lifts = NonNullable<Answer<typeof NODE_API.routes.bans>["lifts"]>;

function charterOf(node: NodeWithCharters, epoch: number | null): Charter | undefined {
  if (epoch === node.set.epoch) return node.set;
  return node.config.signed.findLast(({ charter }) => charter.epoch === epoch)?.charter;
}

/** Adds the policy under which an id is judged. */
export function withPolicy(node: NodeWithCharters, view: TransactionView): TransactionView {
  return { ...view, policy: charterOf(node, view.epoch)?.rules.policy ?? null, profile: null };
}

/**
 * The running nodes that are not in the current charter, because they have not been admitted yet or
 * have been removed.
 */
export function nonTrusteesOf(
  node: NodeWithCharters & Pick<TrusteeNode, "view">,
): NodeStatus["observers"] {
  const { view, set } = node;
  const others = [...view.presence.values()].filter(({ peerId }) => !set.byPeerId.has(peerId));
  if (others.length === 0) return [];
  const open = [...view.withStatus("COLLECTING"), ...view.withStatus("THRESHOLD_REACHED")];
  const openEpochs = [...new Set(open.flatMap((txId) => view.record(txId)?.epoch ?? []))];
  return others
    .toSorted((a, b) => a.nodeId.localeCompare(b.nodeId))
    .map(({ nodeId, peerId, addresses, version, startedAtMs }) => ({
      nodeId,
      peerId,
      addresses,
      version,
      since: isoTime(startedAtMs),
      draining: openEpochs.some((epoch) => charterOf(node, epoch)?.byPeerId.has(peerId)),
    }));
}

/**
 * The lifted bans: stored bans for a minority vote whose evidence verifies, and whose trustee is in
 * a later charter.
 */
export function liftsOf(
  stored: ReadonlyMap<PeerId, BanEntry>,
  config: Pick<ClusterConfig, "set" | "signed">,
  verify: Verify,
): Lifts {
  const charters = everyCharter(config);
  return [...stored].flatMap(([peerId, ban]): Lifts => {
    const finding = verifyEvidence(ban.evidence, charters, verify);
    if (!finding.ok || finding.value.peerId !== peerId) return [];
    const epoch = epochOfBan(ban);
    if (epoch === null) return [];
    const lifting = config.signed.find(
      ({ charter }) => charter.epoch > epoch && charter.byPeerId.has(peerId),
    );
    if (lifting === undefined) return [];
    return [
      {
        peerId,
        nodeId: finding.value.nodeId,
        banReason: ban.evidence.type,
        kind: "OPERATOR",
        by: `charter ${lifting.charter.epoch}`,
        reason: `the trustees approved ${lifting.charter.fingerprint}`,
        liftedAt: "",
      },
    ];
  });
}
