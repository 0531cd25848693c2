import type { Change, ChangeSet } from "@quorate/ports";
import { fromBase64, readVote } from "../../../lib/signed-bytes.ts";
import type { Accuse, Roll } from "./law.ts";

/** One transaction as the change stream told it so far. */
export interface TxFold {
  readonly votes: Map<string, bigint>;
  readonly counts: Map<bigint, number>;
  status: string | null;
  decision: { readonly kind: "SUBMIT"; readonly value: bigint } | { readonly kind: "ABORT" } | null;
  /** Somebody with access to etcd wrote into it. */
  isTampered: boolean;
  isArchived: boolean;
  /** Under which it opened. */
  epoch: number;
}

interface BanFold {
  readonly grade: string;
  readonly reason: string;
  /** The epoch with which it ends: that of a minority vote. */
  readonly lastEpoch: number;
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
  readonly bans = new Map<string, BanFold>();
  /** By transaction, peer and type. */
  readonly violations = new Map<string, { readonly type: string; readonly peerId: string }>();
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
      counts: new Map(),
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
    const touched = new Set<string>();
    const bannedBefore = new Set(
      [...this.bans].flatMap(([peerId, { lastEpoch }]) =>
        this.#roll.epochs.has(lastEpoch + 1) ? [] : [peerId],
      ),
    );
    for (const change of changes) if (change.kind === "record") this.#record(change);
    for (const change of changes)
      if (change.kind === "vote") {
        touched.add(change.txId);
        this.#vote(change, bannedBefore);
      }
    for (const change of changes) {
      if (change.kind === "count") {
        touched.add(change.txId);
        this.fold(change.txId).counts.set(change.value, change.count);
      } else if (change.kind === "violation") this.#violation(change);
      else if (change.kind === "ban" && !isForged) this.#ban(change, changes);
    }
    for (const change of changes) if (change.kind === "decision") this.#decision(change);
    for (const change of changes)
      if (change.kind === "status") {
        touched.add(change.txId);
        this.#status(change, isForged);
      }
    for (const change of changes)
      if (change.kind === "archived") this.fold(change.txId).isArchived = true;
    for (const txId of touched) this.#counts(txId, revision);
  }

  #record({ txId, record }: Extract<Change, { kind: "record" }>): void {
    const tx = this.fold(txId);
    const moves = tx.status !== null && tx.epoch !== record.epoch;
    // A lone id whose charter counts no more opens anew.
    if (moves && this.isLone(txId) && record.epoch > tx.epoch + 1) {
      tx.votes.clear();
      tx.counts.clear();
    } else if (moves && !tx.isTampered)
      this.#accuse("the state machine", `${txId} moved from epoch ${tx.epoch} to ${record.epoch}`);
    tx.epoch = record.epoch;
  }

  /** Too few have voted to start its clock. */
  isLone(txId: string): boolean {
    const tx = this.fold(txId);
    const t = this.#roll.thresholdOf(tx.epoch);
    const trustees = this.#roll.epochs.get(tx.epoch)?.nodeIds.size ?? 0;
    return tx.votes.size < Math.min(t, Math.max(2, trustees - t + 1));
  }

  #vote(
    { txId, vote, peerId }: Extract<Change, { kind: "vote" }>,
    bannedBefore: ReadonlySet<string>,
  ): void {
    const tx = this.fold(txId);
    const read = this.#roll.vote(vote.proof);
    const isGenuine =
      read !== null &&
      read.by.peerId === peerId &&
      read.txId === txId &&
      read.nodeId === vote.vote.nodeId &&
      read.value === vote.vote.value &&
      Number(read.epoch) === tx.epoch;
    if (!isGenuine) return this.#accuse("votes are genuine", `${txId} got a vote that is none`);
    if (tx.votes.has(read.nodeId))
      this.#accuse("I8 no accepted vote is lost", `${txId}: ${read.nodeId}'s vote was overwritten`);
    if (bannedBefore.has(peerId))
      this.#accuse("the state machine", `${txId} took a vote of ${read.nodeId}, who was banned`);
    tx.votes.set(read.nodeId, read.value);
  }

  #counts(txId: string, revision: bigint): void {
    const { votes, counts, isTampered } = this.fold(txId);
    if (isTampered) return;
    const own = new Map<bigint, number>();
    for (const value of votes.values()) own.set(value, (own.get(value) ?? 0) + 1);
    for (const value of new Set([...own.keys(), ...counts.keys()]))
      if ((own.get(value) ?? 0) !== (counts.get(value) ?? 0))
        this.#accuse(
          "I7 counts are votes",
          `${txId} at ${revision}: value ${value} has ${own.get(value) ?? 0} votes and counts ${counts.get(value) ?? 0}`,
        );
  }

  #decision({ txId, decision }: Extract<Change, { kind: "decision" }>): void {
    const tx = this.fold(txId);
    // Removed by the submitter: the votes spoke against it.
    if (decision === null) {
      tx.decision = null;
      tx.isTampered = true;
      return;
    }
    if (tx.decision !== null)
      return this.#accuse(
        "I3 no submission after an abort",
        `${txId} was decided ${tx.decision.kind} and then ${decision.kind}`,
      );
    if (decision.kind === "ABORT") {
      tx.decision = { kind: "ABORT" };
      if (this.isLone(txId) && !tx.isTampered && decision.reason !== "DOUBLE_VOTING")
        this.#accuse("the state machine", `${txId} is aborted before its clock runs`);
      if (tx.status === "SUBMITTED" || tx.status === "CONFIRMED")
        this.#accuse("I3 no submission after an abort", `${txId} is aborted after its submission`);
      return;
    }
    tx.decision = { kind: "SUBMIT", value: decision.value };
    const agreeing = [...tx.votes.values()].filter((value) => value === decision.value).length;
    if (agreeing < this.#roll.thresholdOf(tx.epoch))
      this.#accuse(
        "I2 no effect without votes",
        `${txId} is claimed with ${agreeing} votes of ${this.#roll.thresholdOf(tx.epoch)}`,
      );
    for (const [nodeId, value] of tx.votes) {
      if (value === decision.value) continue;
      const peerId = this.#roll.member(nodeId)?.peerId ?? "";
      if (this.#roll.strictAbort)
        this.#accuse("dissent is not forgotten", `${txId} is claimed against ${nodeId}'s vote`);
      else if (!this.bans.has(peerId))
        this.#accuse("dissent is not forgotten", `${txId} is claimed and ${nodeId} is not banned`);
    }
  }

  #status({ txId, status }: Extract<Change, { kind: "status" }>, isForged: boolean): void {
    const tx = this.fold(txId);
    if (isForged) {
      tx.isTampered = true;
      tx.status = status;
      return;
    }
    // Purged: the decision stands.
    if (status === null) return;
    if (!(MOVES[tx.status ?? ""] ?? []).includes(status) && !tx.isTampered)
      this.#accuse("the state machine", `${txId} went from ${tx.status ?? "nothing"} to ${status}`);
    tx.status = status;
    const isSubmit = status === "SUBMITTED" || status === "CONFIRMED";
    if (isSubmit && tx.decision?.kind !== "SUBMIT")
      this.#accuse("the state machine", `${txId} is ${status} without a decision to submit`);
    if (status === "ABORTED_BYZANTINE" && tx.decision?.kind !== "ABORT")
      this.#accuse("the state machine", `${txId} is aborted without a decision to abort`);
    if (status !== "THRESHOLD_REACHED") return;
    const most = Math.max(0, ...tx.counts.values());
    if (most < this.#roll.thresholdOf(tx.epoch))
      this.#accuse("I2 no effect without votes", `${txId} has its threshold with ${most} votes`);
  }

  #violation({ violation }: Extract<Change, { kind: "violation" }>): void {
    const { txId, peerId, type, grade, evidence } = violation;
    const why = this.#whyUnproven(peerId, evidence);
    const is = `${this.#roll.nameOf(peerId)}'s ${type} in ${txId}`;
    if (why !== null) this.#accuse("I5 no ban without evidence", `${is}: ${why}`);
    const isProof = type === "DOUBLE_VOTING" || type === "INVALID_SIGNATURE";
    if ((grade === "PROOF") !== isProof)
      this.#accuse("I5 no ban without evidence", `${is} is of grade ${grade}`);
    if (isProof && this.#roll.member(peerId)?.isHonest)
      this.#accuse("I6 honest trustees are never proven guilty", is);
    this.violations.set(`${txId}/${peerId}/${type}`, { type, peerId });
  }

  #ban({ peerId, ban }: Extract<Change, { kind: "ban" }>, changes: readonly Change[]): void {
    if (ban === null)
      return this.#accuse(
        "I4 conflicts end in a proof",
        `${this.#roll.nameOf(peerId)}'s ban was deleted`,
      );
    const { grade, reason, evidence } = ban;
    const before = this.bans.get(peerId);
    if (before?.grade === "PROOF" && grade === "OPINION")
      this.#accuse(
        "I4 conflicts end in a proof",
        `${this.#roll.nameOf(peerId)}'s proof was replaced`,
      );
    const is = `${this.#roll.nameOf(peerId)} is banned for ${reason}`;
    const why = this.#whyUnproven(peerId, evidence);
    if (why !== null) this.#accuse("I5 no ban without evidence", `${is}: ${why}`);
    const dissent =
      why === null && evidence.type === "MINORITY_VOTE"
        ? readVote(fromBase64(evidence.vote.leaf))
        : null;
    this.bans.set(peerId, { grade, reason, lastEpoch: Number(dissent?.epoch ?? Infinity) });
    if (grade === "PROOF" && this.#roll.member(peerId)?.isHonest)
      this.#accuse("I6 honest trustees are never proven guilty", is);
    if (grade === "PROOF" && !["DOUBLE_VOTING", "INVALID_SIGNATURE"].includes(reason))
      this.#accuse("I5 no ban without evidence", `${is} with grade PROOF`);
    const named = changes.some(
      (change) =>
        change.kind === "violation" &&
        change.violation.peerId === peerId &&
        change.violation.type === reason,
    );
    if (!named)
      this.#accuse("I5 no ban without evidence", `${is}, and no violation is recorded with it`);
  }

  #whyUnproven(peerId: string, evidence: { readonly type: string }): string | null {
    // An observation of the cluster: no signature can support it, and no PROOF may rest on it.
    if (evidence.type === "SILENT_FAILURE") return null;
    const accused = this.#roll.member(peerId);
    return accused ? this.#roll.whyUnproven(accused, evidence) : "the peer is unknown";
  }
}
