import { addViolation, applyWrites, emptySnapshot, type TxSnapshot } from "../tally/tally.ts";
import type { EvidenceGrade, ViolationType } from "../evidence/violation.ts";
import type { NodeId, PeerId, TxId } from "../ids.ts";
import { decideClaim } from "../tally/claim.ts";
import { type Decision, decide } from "../tally/decide.ts";
import { isGenuine } from "../vote/stored-votes.ts";
import type { SignedVote } from "../vote/vote.ts";
import { charter, signed, TX, verified, verify } from "./votes.ts";

/** The decisions on one id in a random history, which the seed determines. */
export function randomDecisions(seed: number): Decision[] {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  const below = (bound: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
  const count = 1 + below(9);
  const threshold = 1 + below(count);
  const policy = below(2) === 0 ? "strict-abort" : "quarantine-and-continue";
  const set = charter(threshold, count, { policy });
  const next = charter(threshold, count + 1, { policy, epoch: 2 });
  // One in `rarity` of all events is irregular.
  const rarity = 3 + below(30);
  const isOdd = (): boolean => below(rarity) === 0;
  const ballot = (voters = count): string => `${1 + below(voters)}=${isOdd() ? 8 + below(2) : 7}`;
  const cast = () =>
    isOdd() ? verified(ballot(count + 1), next) : verified(ballot(), set, { issuedAtMs: below(2) });
  const forgeries: readonly (() => SignedVote)[] = [
    () => signed(`${ballot(count + 1)}!`, set),
    () => signed(ballot(), next),
    () => {
      const { vote, proof } = signed(ballot(), set, { txId: "tx-2" as TxId });
      return { vote: { ...vote, txId: TX }, proof };
    },
    () => signed(`${ballot()}!`, set, { txId: "tx-2" as TxId }),
    () => structuredClone(signed(ballot(), set)),
  ];

  const bans = new Map<PeerId, EvidenceGrade>();
  const violations = new Map<NodeId, Set<ViolationType>>();
  const decisions: Decision[] = [];
  let snapshot: TxSnapshot = { ...emptySnapshot(TX), violations };
  for (let nowMs = 1_000; nowMs < 1_012; nowMs++) {
    const someone = set.trustees[below(count)];
    if (someone && isOdd()) bans.set(someone.peerId, below(2) === 0 ? "PROOF" : "OPINION");
    const forged = isOdd() ? forgeries[below(forgeries.length)]?.() : undefined;
    if (someone && forged) {
      const key =
        below(4) === 0 && !isGenuine(forged, set, verify) ? someone.nodeId : forged.vote.nodeId;
      snapshot = { ...snapshot, votes: new Map(snapshot.votes).set(key, forged) };
    }
    const votes = Array.from({ length: below(4) }, cast);
    const input = { votes, nowMs, deadlinePassed: isOdd(), storeTrouble: isOdd() };
    const decision = decide(snapshot, input, { set, bans, verify });
    decisions.push(decision);
    // Some commits fail.
    if (decision.writes === null || below(5) === 0) continue;
    snapshot = applyWrites(snapshot, decision.writes);
    for (const { nodeId, type } of decision.writes.violations)
      addViolation(violations, nodeId, type);
    for (const { peerId, grade } of decision.writes.bans) bans.set(peerId, grade);
    const claim = below(4) === 0 ? decideClaim(snapshot, set, verify) : null;
    if (claim?.kind === "claim") snapshot = applyWrites(snapshot, claim.writes);
  }
  return decisions;
}

/** A decision as JSON, with all its votes, proofs and evidence. */
export const decisionText = (decision: Decision): string =>
  JSON.stringify(decision, (_, value: unknown) => {
    if (typeof value === "bigint") return String(value);
    if (value instanceof Map || value instanceof Uint8Array) return [...value];
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
