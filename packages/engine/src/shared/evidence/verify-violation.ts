import {
  type Charters,
  type Epoch,
  epochOfBan,
  evidenceTxId,
  gradeOf,
  hasEnded,
  type PeerId,
  provenOffence,
  type Verify,
  verifyEvidence,
} from "@quorate/core";
import type { BanEntry, ClusterConfig, StandaloneViolation } from "@quorate/core/ports";

export { epochOfBan, hasEnded, provenOffence };

type Violation = StandaloneViolation["violation"];

/**
 * Whether a violation from the tally is backed by its own evidence: genuine signatures, by this
 * peer, on this id. A writer of etcd can forge a violation or copy a genuine one to other ids, so
 * only those that pass this check lower a reputation score. A missed deadline has no signature, and
 * is accepted if it names a trustee. Pure.
 */
export function verifyViolation(violation: Violation, sets: Charters, verify: Verify): boolean {
  const { evidence, type, grade, peerId, nodeId, txId } = violation;
  if (evidence.type !== type || grade !== gradeOf(type)) return false;
  // The signatures do not cover `nodeId`, so an offender could put another trustee's name there.
  const names = [...sets.values()].flatMap((set) => set.byPeerId.get(peerId)?.nodeId ?? []);
  if (nodeId === null ? names.length === 0 : !names.includes(nodeId)) return false;
  if (evidence.type === "SILENT_FAILURE") return evidence.nodeId === nodeId;
  const found = verifyEvidence(evidence, sets, verify);
  return found.ok && found.value.peerId === peerId && found.value.txId === txId;
}

/** All charters, including those too old to have open ids, because a proof is valid for ever. */
export function everyCharter({ signed }: Pick<ClusterConfig, "signed">): Charters {
  return new Map(signed.map(({ charter }) => [charter.epoch, charter]));
}

/**
 * Whether a violation verifies, and was committed with the key that its trustee has in this epoch.
 * The key must be compared because the tally identifies voters by name, and a trustee's key can be
 * replaced.
 */
export function countsIn(
  epoch: Epoch | undefined,
  violation: Violation,
  config: ClusterConfig,
  verify: Verify,
): boolean {
  const set = config.sets.get(epoch ?? config.set.epoch) ?? config.set;
  const { nodeId, peerId } = violation;
  const isMember = nodeId === null || set.byNodeId.get(nodeId)?.peerId === peerId;
  return isMember && verifyViolation(violation, everyCharter(config), verify);
}

/**
 * Returns the violation that a ban's evidence proves against the banned peer, or null if it proves
 * none.
 */
export function violationBehind(
  { reason: type, bannedAtMs: detectedAtMs, ...rest }: BanEntry,
  sets: Charters,
  verify: Verify,
): Violation | null {
  const txId = evidenceTxId(rest.evidence);
  if (txId === null) return null;
  const violation = { ...rest, txId, type, detectedAtMs };
  return verifyViolation(violation, sets, verify) ? violation : null;
}

/**
 * Whether a charter after the ban's own has kept the banned trustee, which lifts the ban. Removing
 * the trustee later does not bring the ban back.
 */
export function isLifted(ban: BanEntry, { signed }: Pick<ClusterConfig, "signed">): boolean {
  const epoch = epochOfBan(ban) ?? Number.POSITIVE_INFINITY;
  return signed.some(({ charter }) => charter.epoch > epoch && charter.byPeerId.has(ban.peerId));
}

/**
 * Filters the store's bans to those that verify and have not ended.
 * @param config must contain only verified charters
 */
export function bansInForce(
  claimed: ReadonlyMap<PeerId, BanEntry>,
  config: ClusterConfig,
  verify: Verify,
): ReadonlyMap<PeerId, BanEntry> {
  const sets = everyCharter(config);
  return new Map(
    [...claimed].filter(
      ([, ban]) => violationBehind(ban, sets, verify) !== null && !hasEnded(ban, config),
    ),
  );
}
