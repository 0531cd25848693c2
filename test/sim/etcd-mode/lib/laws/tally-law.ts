import type { BanEntry, Change, ChangeSet } from "@quorate/core/ports";
import { fromBase64, rawProofOf, readVote } from "../../../../kit/signed-bytes.ts";
import type { Accuse, Roll } from "./law.ts";

type Of<Kind> = Extract<Change, { kind: Kind }>;
type Accused = Pick<BanEntry, "peerId" | "grade" | "evidence">;

/** One transaction as the change stream told it so far. */
export interface TxFold {
  readonly votes: Map<string, bigint>;
  /** The votes that it had when it was lone, and its charter expired. */
  readonly expiredVotes: Map<string, bigint>;
  readonly counts: Map<bigint, number>;
  /** The trustees that were banned while it was lone, under rules version 3. */
  readonly excluded: Set<string>;
  status: string | null;
  decision: { readonly kind: "SUBMIT"; readonly value: bigint } | { readonly kind: "ABORT" } | null;
  /** Somebody with access to etcd wrote into it. */
  isTampered: boolean;
  isArchived: boolean;
  /** Under which it opened. */
  epoch: number;
}

const MOVES: Readonly<Record<string, readonly string[]>> = {
  "": ["COLLECTING", "THRESHOLD_REACHED", "ABORTED_BYZANTINE"],
  COLLECTING: ["COLLECTING", "THRESHOLD_REACHED", "ABORTED_BYZANTINE"],
  THRESHOLD_REACHED: ["THRESHOLD_REACHED", "COLLECTING", "SUBMITTED", "ABORTED_BYZANTINE"],
  SUBMITTED: ["SUBMITTED", "CONFIRMED"],
  CONFIRMED: ["CONFIRMED"],
  ABORTED_BYZANTINE: ["ABORTED_BYZANTINE"],
};

/** Holds each revision of etcd against the laws, in the moment in which it comes to be. */
export class TallyLaw {
  readonly transactions = new Map<string, TxFold>();
  /** A ban for a minority vote ends with its epoch. */
  readonly bans = new Map<string, { readonly grade: string; readonly lastEpoch: number }>();
  /** By transaction, peer and type. */
  readonly violations = new Set<string>();
  readonly #roll: Roll;
  readonly #accuse: Accuse;

  constructor(roll: Roll, accuse: Accuse) {
    this.#roll = roll;
    this.#accuse = accuse;
  }

  fold(txId: string): TxFold {
    const known = this.transactions.get(txId);
    if (known !== undefined) return known;
    const made: TxFold = {
      votes: new Map(),
      expiredVotes: new Map(),
      counts: new Map(),
      excluded: new Set(),
      status: null,
      decision: null,
      isTampered: false,
      isArchived: false,
      epoch: 1,
    };
    this.transactions.set(txId, made);
    return made;
  }

  /** @param isForged the intruder wrote it, and not a process of the cluster */
  published({ revision, changes }: ChangeSet, isForged: boolean): void {
    const bannedBefore = new Set(
      [...this.bans.keys()].filter(
        (id) => !this.#roll.epochs.has(this.bans.get(id)!.lastEpoch + 1),
      ),
    );
    const all = <Kind extends Change["kind"]>(...kinds: Kind[]) =>
      changes.filter((one): one is Of<Kind> => kinds.some((kind) => kind === one.kind));
    for (const change of all("record")) this.#record(change);
    for (const { txId } of all("vote")) this.#excludeIfLone(txId, bannedBefore);
    for (const change of all("vote")) this.#vote(change, bannedBefore);
    for (const { txId, value, count } of all("count")) this.fold(txId).counts.set(value, count);
    const violations = all("violation").map(({ violation }) => violation);
    for (const { txId, type, ...accused } of violations) {
      this.#accusation(accused, type, `${this.#roll.nameOf(accused.peerId)}'s ${type} in ${txId}`);
      this.violations.add(`${txId}/${accused.peerId}/${type}`);
    }
    if (!isForged) for (const change of all("ban")) this.#ban(change, violations);
    for (const { peerId } of isForged ? [] : all("ban"))
      for (const txId of this.transactions.keys()) this.#excludeIfLone(txId, [peerId]);
    for (const change of all("decision")) this.#decision(change);
    for (const change of all("status")) this.#status(change, isForged);
    for (const { txId } of all("archived")) this.fold(txId).isArchived = true;
    for (const txId of new Set(all("vote", "count", "status").map((one) => one.txId)))
      this.#counts(txId, revision);
  }

  #record({ txId, record }: Of<"record">): void {
    const tx = this.fold(txId);
    const moves = tx.status !== null && tx.epoch !== record.epoch;
    // A lone id whose charter counts no more opens anew.
    if (moves && this.isLone(txId) && this.#roll.hasExpired(tx.epoch)) {
      for (const [nodeId, value] of tx.votes) tx.expiredVotes.set(nodeId, value);
      tx.votes.clear();
      tx.counts.clear();
      tx.excluded.clear();
    } else if (moves && !tx.isTampered)
      this.#accuse("moves", `${txId} moved from epoch ${tx.epoch} to ${record.epoch}`);
    tx.epoch = record.epoch;
  }

  #excludeIfLone(txId: string, peerIds: Iterable<string>): void {
    if (!this.#roll.excludes || !this.isLone(txId)) return;
    for (const peerId of peerIds) this.fold(txId).excluded.add(this.#roll.nameOf(peerId));
  }

  /** Too few votes count to start its clock. */
  isLone(txId: string): boolean {
    const { votes, excluded, epoch } = this.fold(txId);
    return new Set(votes.keys()).difference(excluded).size < this.#votersForClock(epoch);
  }

  /** It is lone even for a process that has yet to see the newest bans. */
  isLoneWithAllVotes(txId: string): boolean {
    const { votes, epoch } = this.fold(txId);
    return votes.size < this.#votersForClock(epoch);
  }

  #votersForClock(epoch: number): number {
    const t = this.#roll.thresholdOf(epoch);
    const trustees = this.#roll.epochs.get(epoch)?.nodeIds.size ?? 0;
    return Math.min(t, Math.max(2, trustees - t + 1));
  }

  #vote({ txId, vote, peerId }: Of<"vote">, bannedBefore: ReadonlySet<string>): void {
    const tx = this.fold(txId);
    const read = this.#roll.vote(rawProofOf(vote.proof));
    const isGenuine =
      read !== null &&
      read.by.peerId === peerId &&
      read.txId === txId &&
      read.nodeId === vote.vote.nodeId &&
      read.value === vote.vote.value &&
      Number(read.epoch) === tx.epoch;
    if (!isGenuine) return this.#accuse("genuine", `${txId} got a vote that is none`);
    if (tx.votes.has(read.nodeId))
      this.#accuse("I8", `${txId}: ${read.nodeId}'s vote was overwritten`);
    if (bannedBefore.has(peerId))
      this.#accuse("moves", `${txId} took a vote of ${read.nodeId}, who was banned`);
    tx.votes.set(read.nodeId, read.value);
  }

  #counts(txId: string, revision: bigint): void {
    const { votes, counts, isTampered } = this.fold(txId);
    if (isTampered) return;
    const own = Map.groupBy(votes.values(), (value) => value);
    for (const value of new Set([...own.keys(), ...counts.keys()])) {
      const [is, says] = [own.get(value)?.length ?? 0, counts.get(value) ?? 0];
      if (is !== says)
        this.#accuse("I7", `${txId} at ${revision}: ${value} has ${is} votes and counts ${says}`);
    }
  }

  #decision({ txId, decision }: Of<"decision">): void {
    const tx = this.fold(txId);
    // Removed by the submitter: the votes spoke against it.
    if (decision === null) {
      tx.decision = null;
      tx.isTampered = true;
      return;
    }
    // The one abort that may follow a claim.
    if (decision.kind === "ABORT" && tx.status === "SUBMITTED" && this.#roll.hasExpired(tx.epoch)) {
      tx.decision = { kind: "ABORT" };
      tx.status = "ABORTED_BYZANTINE";
      return;
    }
    if (tx.decision !== null)
      return this.#accuse(
        "I3",
        `${txId} was decided ${tx.decision.kind} and then ${decision.kind}`,
      );
    if (decision.kind === "ABORT") {
      tx.decision = { kind: "ABORT" };
      const mayBeLone = decision.reason === "DOUBLE_VOTING" && !this.#roll.excludes;
      if (this.isLoneWithAllVotes(txId) && !tx.isTampered && !mayBeLone)
        this.#accuse("moves", `${txId} is aborted before its clock runs`);
      if (tx.status === "SUBMITTED" || tx.status === "CONFIRMED")
        this.#accuse("I3", `${txId} is aborted after its submission`);
      return;
    }
    tx.decision = { kind: "SUBMIT", value: decision.value };
    const agreeing = [...tx.votes.values()].filter((value) => value === decision.value).length;
    const needed = this.#roll.thresholdOf(tx.epoch);
    if (agreeing < needed)
      this.#accuse("I2", `${txId} is claimed with ${agreeing} of ${needed} votes`);
    for (const [nodeId, value] of tx.votes) {
      if (value === decision.value || tx.excluded.has(nodeId)) continue;
      const peerId = this.#roll.member(nodeId)?.peerId ?? "";
      if (this.#roll.strictAbort)
        this.#accuse("dissent", `${txId} is claimed against ${nodeId}'s vote`);
      else if (!this.bans.has(peerId))
        this.#accuse("dissent", `${txId} is claimed and ${nodeId} is not banned`);
    }
  }

  #status({ txId, status }: Of<"status">, isForged: boolean): void {
    const tx = this.fold(txId);
    if (isForged) {
      tx.isTampered = true;
      tx.status = status;
      return;
    }
    // Purged: the decision stands.
    if (status === null) return;
    if (!(MOVES[tx.status ?? ""] ?? []).includes(status) && !tx.isTampered)
      this.#accuse("moves", `${txId} went from ${tx.status ?? "nothing"} to ${status}`);
    tx.status = status;
    const isSubmit = status === "SUBMITTED" || status === "CONFIRMED";
    if (isSubmit && tx.decision?.kind !== "SUBMIT")
      this.#accuse("moves", `${txId} is ${status} without a decision to submit`);
    if (status === "ABORTED_BYZANTINE" && tx.decision?.kind !== "ABORT")
      this.#accuse("moves", `${txId} is aborted without a decision to abort`);
    if (status !== "THRESHOLD_REACHED") return;
    const most = Math.max(0, ...tx.counts.values());
    if (most < this.#roll.thresholdOf(tx.epoch))
      this.#accuse("I2", `${txId} has its threshold with ${most} votes`);
  }

  /** A violation or a ban. @returns whether its evidence holds */
  #accusation({ peerId, grade, evidence }: Accused, type: string, what: string): boolean {
    const accused = this.#roll.member(peerId);
    let why = accused ? this.#roll.whyUnproven(accused, evidence) : "the peer is unknown";
    // An observation of the cluster: no signature can support it, and no PROOF may rest on it.
    if (evidence.type === "SILENT_FAILURE") why = null;
    if (why !== null) this.#accuse("I5", `${what}: ${why}`);
    const isProof = type === "DOUBLE_VOTING" || type === "INVALID_SIGNATURE";
    if ((grade === "PROOF") !== isProof) this.#accuse("I5", `${what} is of grade ${grade}`);
    if (isProof && accused?.isHonest) this.#accuse("I6", what);
    return why === null;
  }

  #ban({ peerId, ban }: Of<"ban">, violations: readonly { peerId: string; type: string }[]): void {
    const name = this.#roll.nameOf(peerId);
    if (ban === null) return this.#accuse("I4", `${name}'s ban was deleted`);
    const { grade, reason, evidence } = ban;
    if (this.bans.get(peerId)?.grade === "PROOF" && grade === "OPINION")
      this.#accuse("I4", `${name}'s proof was replaced`);
    const what = `${name}'s ban for ${reason}`;
    const holds = this.#accusation({ peerId, grade, evidence }, reason, what);
    const dissent = holds && evidence.type === "MINORITY_VOTE" ? evidence.vote.leaf : null;
    const lastEpoch = dissent === null ? Infinity : Number(readVote(fromBase64(dissent))?.epoch);
    this.bans.set(peerId, { grade, lastEpoch });
    if (!violations.some((one) => one.peerId === peerId && one.type === reason))
      this.#accuse("I5", `${what} is recorded without a violation`);
  }
}
