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
import type { BanEntry, ClusterConfig, StandaloneViolation } from "@quorate/ports";

export { epochOfBan, hasEnded, provenOffence };

type Violation = StandaloneViolation["violation"];

/**
 * Whether a violation found in the tally is backed by its own evidence: genuine signatures, against this peer,
 * in this transaction. Whoever can write to etcd can put any violation there, and copy a genuine one to
 * other transactions, so none lowers a score unless this holds (I6). Silence leaves no signature: it is taken from
 * whoever recorded it, if it names a trustee. Pure.
 */
export function verifyViolation(violation: Violation, sets: Charters, verify: Verify): boolean {
  const { evidence, type, grade, peerId, nodeId, txId } = violation;
  if (evidence.type !== type || grade !== gradeOf(type)) return false;
  // The name stands beside the evidence, unsigned: an offender could put another trustee's there.
  const names = [...sets.values()].flatMap((set) => set.byPeerId.get(peerId)?.nodeId ?? []);
  if (nodeId === null ? names.length === 0 : !names.includes(nodeId)) return false;
  if (evidence.type === "SILENT_FAILURE") return evidence.nodeId === nodeId;
  const found = verifyEvidence(evidence, sets, verify);
  return found.ok && found.value.peerId === peerId && found.value.txId === txId;
}

/** Also those that no transaction is open under any more: a proof holds for ever. */
export function everyCharter({ signed }: Pick<ClusterConfig, "signed">): Charters {
  return new Map(signed.map(({ charter }) => [charter.epoch, charter]));
}

/** Whether a violation is backed, and by the key that its name has in this epoch: a transaction knows its voters by name. */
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

/** The violation that a ban's own evidence proves of its peer; null when it proves none (I5, I6). */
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

/** Whether a charter after the ban's own has kept its trustee. That is final: a later removal does not bring the ban back. */
export function isLifted(ban: BanEntry, { signed }: Pick<ClusterConfig, "signed">): boolean {
  const epoch = epochOfBan(ban) ?? Number.POSITIVE_INFINITY;
  return signed.some(({ charter }) => charter.epoch > epoch && charter.byPeerId.has(ban.peerId));
}

/** Those of the store's bans that count. @param config with verified charters only */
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
