import {
  type AbortReason,
  addViolation,
  type Charter,
  type Charters,
  convictsMinority,
  decide,
  type Epoch,
  type EvidenceGrade,
  emptySnapshot,
  err,
  excludesFromLoneIds,
  type FramePart,
  firstRecord,
  formatValue,
  isGenuinePart,
  type NodeId,
  ok,
  type PeerId,
  type Result,
  type SignedVote,
  type Trustee,
  type TxId,
  type TxRecord,
  type Value,
  type Verify,
  type ViolationType,
  verifyEvidence,
  votersForClock,
  votesOfPart,
} from "@quorate/core";
import type { ClaimOf, Decision } from "./entry.ts";

/** A vote, identified by its index `at` among the votes of `part`. */
interface Cast {
  readonly seq: number;
  readonly value: Value;
  readonly part: FramePart;
  readonly at: number;
}

export interface VoteFact extends Cast {
  readonly type: "vote";
  /** The voter, as the charter of `epoch` lists it. */
  readonly trustee: Trustee;
  readonly epoch: Epoch;
}

/** The information about one id that is kept in memory from a ledger entry. */
export type Fact =
  | VoteFact
  | (Cast & { readonly type: "early" })
  | { readonly type: "decision"; readonly seq: number; readonly value: Value | null }
  | {
      readonly type: "violation";
      readonly seq: number;
      readonly peerId: PeerId;
      readonly kind: ViolationType;
    };

export interface BanFact {
  readonly seq: number;
  /** The epoch of the only charter under which the ban applies. Null for a permanent ban. */
  readonly epoch: Epoch | null;
}

/** All the state that is needed to check a candidate entry about one id. */
export interface Known {
  readonly facts: readonly Fact[];
  readonly charters: Charters;
  readonly bans: ReadonlyMap<PeerId, BanFact>;
  readonly verify: Verify;
}

/** The accepted entry's fields in serialization order, or the reason for refusing the entry. */
export type Judged = Result<Readonly<Record<string, unknown>>, string>;

const votesOf = (facts: readonly Fact[]): VoteFact[] =>
  facts.filter((fact) => fact.type === "vote");
const seqsOf = (facts: readonly Fact[]): number[] => facts.map(({ seq }) => seq);

const opened = new WeakMap<FramePart, readonly SignedVote[]>();

/**
 * Expands a vote's own Merkle proof lazily, because the fast path (`unopposedCharter`) does not
 * need it.
 */
function signedOf({ part, at }: Cast): SignedVote | undefined {
  if (!opened.has(part)) opened.set(part, votesOfPart(part));
  return opened.get(part)?.[at];
}

/** Groups an id's votes by charter, with the newest charter first. */
function byCharter({ facts, charters }: Known) {
  const all = votesOf(facts);
  return [...new Set(all.map(({ epoch }) => epoch))]
    .sort((a, b) => b - a)
    .flatMap((epoch) => charters.get(epoch) ?? [])
    .map((set) => ({ set, votes: all.filter(({ epoch }) => epoch === set.epoch) }));
}

/** The bans that can exclude a trustee from an id of this charter (rule 7), oldest first. */
function excludingBans(set: Charter, { bans }: Known): { nodeId: NodeId; seq: number }[] {
  if (!excludesFromLoneIds(set)) return [];
  return set.trustees
    .flatMap(({ nodeId, peerId }) => {
      const ban = bans.get(peerId);
      return ban && (ban.epoch ?? set.epoch) >= set.epoch ? { nodeId, seq: ban.seq } : [];
    })
    .sort((a, b) => a.seq - b.seq);
}

/** The trustees whose bans the ledger lists before the vote that starts the id's deadline. */
function excludedByOrder(set: Charter, known: Known): NodeId[] {
  const bans = excludingBans(set, known);
  const voters = new Set<NodeId>();
  for (const { seq, epoch, trustee } of votesOf(known.facts)) {
    if (epoch === set.epoch) voters.add(trustee.nodeId);
    const excluded = bans.filter((ban) => ban.seq < seq).map(({ nodeId }) => nodeId);
    if (voters.difference(new Set(excluded)).size >= votersForClock(set)) return excluded;
  }
  return bans.map(({ nodeId }) => nodeId);
}

/**
 * The reason for which `decide` aborts the id, or null. It prefers the stated reason.
 *
 * The ledger does not show exactly which bans the id's writer knew when the deadline started. A node
 * may lag, and a block's bans follow all its votes. So each number of the oldest bans is tried.
 */
function abortReasonOf({ txId, reason }: Decision, set: Charter, known: Known): AbortReason | null {
  const banned = excludingBans(set, known).map(({ nodeId }) => nodeId);
  let other: AbortReason | null = null;
  for (let count = banned.length; count >= 0; count--) {
    const excluded = banned.slice(0, count);
    const found = decideAgain(txId, set, known, excluded, reason === "SILENT_FAILURE")?.reason;
    if (found === reason) return found;
    other ??= found ?? null;
  }
  return other;
}

/**
 * Runs `decide` on the recorded votes. Votes cast while their trustee was banned are ignored, as on
 * every node.
 */
function decideAgain(
  txId: TxId,
  set: Charter,
  known: Known,
  excluded: readonly NodeId[],
  deadlinePassed: boolean,
): TxRecord | null {
  const inForce = [...known.bans].filter(([, { epoch }]) => (epoch ?? set.epoch) === set.epoch);
  const bans = new Map<PeerId, EvidenceGrade>(
    inForce.map(([peerId, { epoch }]) => [peerId, epoch === null ? "PROOF" : "OPINION"]),
  );
  const votes = new Map<NodeId, SignedVote>();
  const violations = new Map<NodeId, Set<ViolationType>>();
  for (const fact of known.facts) {
    if (fact.type === "decision" || fact.type === "early") continue;
    const { peerId } = fact.type === "vote" ? fact.trustee : fact;
    const nodeId = set.byPeerId.get(peerId)?.nodeId;
    if (nodeId === undefined) continue;
    if (fact.type === "violation") addViolation(violations, nodeId, fact.kind);
    else if (fact.epoch === set.epoch && !votes.has(nodeId)) {
      const isMuted = bans.has(peerId) && (known.bans.get(peerId)?.seq ?? 0) < fact.seq;
      const signed = isMuted ? undefined : signedOf(fact);
      if (signed !== undefined) votes.set(nodeId, signed);
    }
  }
  const record = { ...firstRecord(set, 0), excluded };
  const snapshot = {
    ...emptySnapshot(txId),
    status: "COLLECTING",
    record,
    votes,
    violations,
  } as const;
  const input = { votes: [], nowMs: 0, deadlinePassed };
  return decide(snapshot, input, { set, bans, verify: known.verify }).writes?.record ?? null;
}

/**
 * Fast path that skips `decide`: returns the charter if the only facts are at least t votes for
 * `value`, all under that charter and from unbanned trustees.
 */
function unopposedCharter(value: Value | null, { facts, charters, bans }: Known) {
  const [first] = facts;
  const set = first?.type === "vote" ? charters.get(first.epoch) : undefined;
  const agrees = (fact: Fact): boolean =>
    fact.type === "vote" &&
    fact.value === value &&
    fact.epoch === set?.epoch &&
    !bans.has(fact.trustee.peerId);
  return facts.length >= (set?.threshold ?? 1) && facts.every(agrees) ? set : undefined;
}

/**
 * Verifies a decision. A result needs t votes under one charter. It is marked `disputed` if
 * `decide` would not have accepted it, which happens when a trustee's dissent arrives between the
 * submitter's last read and its commit of the result. An abort must be one that `decide` reaches
 * too. The writer is trusted only on whether the deadline has passed.
 */
export function judgeDecision(decision: Decision, known: Known): Judged {
  const { txId, value, reason } = decision;
  const entry = ({ epoch }: { epoch: Epoch }, why: AbortReason | null, disputed = false) =>
    ok({ txId, value: value?.toString() ?? null, reason: why, epoch, disputed });
  const unopposed = unopposedCharter(value, known);
  if (unopposed !== undefined) return entry(unopposed, null);
  const before = known.facts.filter((fact) => fact.type === "decision");
  const hasResult = before.some((one) => one.value !== null);
  if (value === null ? before.at(-1)?.value === null : hasResult)
    return err(`${txId} has this outcome already`);
  const groups = byCharter(known);
  for (const { set, votes } of groups) {
    if (value !== null) {
      const same = votes.filter((vote) => vote.value === value);
      if (same.length < set.threshold) continue;
      const dissents = (fact: Fact): boolean =>
        fact.type === "early" &&
        fact.value !== value &&
        isGenuinePart(fact.part, set, known.verify);
      const excluded = excludedByOrder(set, known);
      const isAgreed = decideAgain(txId, set, known, excluded, false)?.value === value;
      return entry(set, null, !isAgreed || known.facts.some(dissents));
    }
    const why = hasResult ? null : abortReasonOf(decision, set, known);
    if (why !== null) return entry(set, why);
  }
  // Also accept an abort of an id whose charter was replaced. The submitter aborts such an id once
  // trustees can no longer sign its result.
  const replaced = groups.find(({ set }) => set.epoch < known.charters.size);
  if (value === null && reason === "QUORUM_UNREACHABLE" && replaced)
    return entry(replaced.set, reason);
  return err(
    value === null
      ? `the votes on ${txId} do not lead to an abort`
      : `${txId} has too few votes for the value ${formatValue(value)}`,
  );
}

/** The votes that show a violation, or null if there are none. */
function proofOf(kind: ViolationType, peerId: PeerId, known: Known): VoteFact[] | null {
  const own = votesOf(known.facts).filter((vote) => vote.trustee.peerId === peerId);
  const [first] = own;
  const second = own.find(({ value }) => value !== first?.value);
  if (kind === "DOUBLE_VOTING") return first && second ? [first, second] : null;
  for (const { set, votes } of byCharter(known)) {
    const cast = own.filter(({ epoch }) => epoch === set.epoch);
    if (kind === "SILENT_FAILURE" && set.byPeerId.has(peerId) && cast.length === 0) return votes;
    if (kind !== "MINORITY_VOTE" || !convictsMinority(set)) continue;
    for (const [value, majority] of Map.groupBy(votes, (vote) => vote.value)) {
      const dissent = cast.find((vote) => vote.value !== value);
      if (dissent && majority.length >= set.threshold)
        return [dissent, ...majority.slice(0, set.threshold)];
    }
  }
  return null;
}

const nameOf = (peerId: PeerId, { charters }: Known): NodeId | null =>
  [...charters.values()].flatMap((set) => set.byPeerId.get(peerId)?.nodeId ?? []).at(-1) ?? null;

const recorded = ({ peerId, kind }: { peerId: PeerId; kind: ViolationType }, { facts }: Known) =>
  facts.find((fact) => fact.type === "violation" && fact.peerId === peerId && fact.kind === kind);

/**
 * Verifies a violation against the recorded votes or its own evidence.
 * @param beginning the first part of a long forged message, if the previous entry has the type
 * `evidence`
 */
export function judgeViolation(claim: ClaimOf<"violation">, known: Known, beginning: string) {
  const { txId, peerId, kind, envelope } = claim;
  const accused = { txId, nodeId: nameOf(peerId, known), peerId, kind };
  const unproven = err(`no evidence shows ${kind} by ${accused.nodeId ?? peerId} in ${txId}`);
  if (recorded(claim, known)) return err("the violation is recorded already");
  if (kind !== "INVALID_SIGNATURE") {
    const votes = proofOf(kind, peerId, known);
    return votes === null ? unproven : ok({ ...accused, votes: seqsOf(votes), envelope: null });
  }
  if (envelope === null) return unproven;
  const { from, data, seqno, topic, signature } = envelope;
  // Another trustee could put an unrelated `evidence` entry just before this one, so also try the
  // data without that prefix.
  const isProven = [...new Set([beginning + data, data])].some((whole) => {
    const evidence = { type: kind, envelope: { ...envelope, data: whole } };
    const found = verifyEvidence(evidence, known.charters, known.verify);
    return found.ok && found.value.peerId === peerId && found.value.txId === txId;
  });
  const kept = { from, data, seqno, topic, signature };
  return isProven ? ok({ ...accused, votes: [], envelope: kept }) : unproven;
}

/**
 * Verifies a ban. Its violation must be recorded already, and it replaces an existing ban only if
 * it lasts longer.
 */
export function judgeBan(claim: ClaimOf<"ban">, known: Known): Judged {
  const { txId, peerId, kind } = claim;
  const violation = recorded(claim, known);
  const epoch = kind === "MINORITY_VOTE" ? proofOf(kind, peerId, known)?.[0]?.epoch : null;
  if (violation === undefined || epoch === undefined)
    return err(`no violation supports the ban of ${peerId}`);
  const before = known.bans.get(peerId);
  if (before !== undefined && (before.epoch ?? Infinity) >= (epoch ?? Infinity))
    return err(`${peerId} is banned already`);
  return ok({ txId, nodeId: nameOf(peerId, known), peerId, kind, violation: violation.seq, epoch });
}
