import {
  addViolation,
  applyWrites,
  assert,
  decide,
  decideClaim,
  type EvidenceGrade,
  emptySnapshot,
  excludesFromLoneIds,
  hasEnded,
  LIMITS,
  outweighs,
  type PeerId,
  type ResultItem,
  type Rules,
  type SignedCharter,
  statusWrites,
  type TxId,
  type TxSnapshot,
  type TxWrites,
  type VerifiedVote,
  type Verify,
  withoutExcluded,
} from "@quorate/core";
import type {
  Anchor,
  BanEntry,
  BlockTrace,
  Change,
  StandaloneViolation,
} from "@quorate/core/ports";
import { type Block, hashOf } from "../../consensus/messages.ts";
import type { Opened } from "./block-validity.ts";
import { addChanges } from "./changes.ts";
import { attestationsNeeded } from "./charter-change.ts";
import { CLOCKS, type Clock, laterMarks } from "./clocks.ts";
import { attestExpiry } from "./expiry.ts";
import { type Payload } from "./payload.ts";
import { commonPlace, isSameAnchor, type Place, placesOf } from "./reports.ts";
import { type SignedReports, signsReports } from "./signed-reports.ts";
import { type Tx, type Violation, violationIdOf } from "./state.ts";
import { addPlaces, encodeRow } from "./state-codec.ts";
import type { StateTables } from "./state-tables.ts";
import { endedMaxOf, type TallyState } from "./tally-state.ts";

/** A tracing hook that returns a listener for an id's votes. It cannot affect the state. */
export type OnVotes = BlockTrace["onVotes"];

interface Commit {
  readonly writes: TxWrites;
  readonly before: TxSnapshot["status"];
}

/** An id that the block has changed: its state before the block, in the store, and now. */
interface Touched {
  readonly before: Tx;
  saved: Tx;
  now: Tx;
  /** The encoding of `saved`, if rules version 2 was in force before the block. */
  row: string | null;
}

/** The effects of executing one block. */
export interface Executed {
  readonly height: number;
  readonly timeMs: number;
  /** The block's changes, in the form in which etcd's watch reports one commit. */
  readonly changes: readonly Change[];
  /** Results that f + 1 trustees have now seen in the contract. */
  readonly confirmed: readonly ResultItem[];
  /** Each update that the voting rules made to an id, with the id's status before it. */
  readonly commits: readonly Commit[];
  /** The ids that the block wrote, sorted by id. */
  readonly written: readonly Readonly<Pick<Touched, "now" | "row">>[];
  /** A ledger checkpoint that f + 1 proposers have now seen anchored in the contract. */
  readonly anchored: Anchor | null;
  /** The kinds of timer that the block started, each with its longest duration in ms. */
  readonly started: ReadonlyMap<Clock, number>;
}

const newRun = (timeMs: number) => ({
  timeMs,
  changes: [] as Change[],
  confirmed: [] as ResultItem[],
  commits: [] as Commit[],
  anchored: null as Anchor | null,
  started: new Map<Clock, number>(),
});

/** Applies one final block to the tally. Every trustee runs the same `decide` on the same votes. */
export class BlockExecution {
  readonly #opened: Opened;
  readonly #tally: TallyState;
  readonly #store: StateTables;
  readonly #verify: Verify;
  /** The version of the rules that was in force before the block. */
  readonly #version: Rules["version"];
  readonly #touched = new Map<TxId, Touched>();
  /** The touched ids that have changed since they were last saved. */
  #unsaved: Touched[] = [];
  /** The grade of each ban in `head`, as `decide` takes them. */
  readonly #grades = new Map<PeerId, EvidenceGrade>();
  /** The block's other effects, collected for the result. */
  readonly #run: ReturnType<typeof newRun>;

  constructor(opened: Opened, tally: TallyState, store: StateTables, verify: Verify) {
    this.#opened = opened;
    this.#tally = tally;
    this.#store = store;
    this.#verify = verify;
    this.#version = tally.charter.rules.version;
    this.#run = newRun(opened.timeMs);
    for (const [peerId, { grade }] of tally.head.bans) this.#grades.set(peerId, grade);
  }

  /**
   * Executes the block. Call it only once, with the block whose payload was passed to the
   * constructor.
   */
  execute(block: Block, onVotes?: OnVotes): Executed {
    const { head } = this.#tally;
    const { height, proposer } = block;
    const opened = this.#opened;
    const { charter, signed } = opened;
    const marks = signed === undefined ? opened.marks : this.#tally.marksOf(proposer);
    if (this.#version >= 2)
      this.#store.parts.put(
        height,
        opened.parts.map(({ part }) => part),
      );
    head.height = height;
    head.hash = hashOf(block);
    const anchor = opened.anchor ?? head.said.get(proposer)?.anchor;
    head.said.set(proposer, {
      height,
      marks,
      charter: charter?.charter.fingerprint ?? null,
      ...(anchor && { anchor }),
    });
    const { byId } = opened;
    for (const [txId, { votes }] of byId)
      this.#decide(txId, votes, false, onVotes?.(votes, byId.size));
    for (const offence of opened.offences) this.#convict(offence);
    this.#takeReports(opened, proposer);
    if (signed !== undefined) this.#takeSigned(signed);
    for (const txId of opened.expired ?? []) this.#expireClaim(txId, proposer);
    // Timers are read from the store. Save the changed ids first, or an id whose votes have just
    // fallen below the threshold would still have its settle timer there.
    this.#save();
    for (const clock of CLOCKS) this.#endClocks(clock);
    if (charter !== null) this.#adopt(charter, opened.via ?? []);
    this.#save();
    const written = [...this.#touched.values()];
    const changes: Change[] = [];
    for (const touched of written) addChanges(touched, changes);
    written.sort((a, b) => (a.now.snapshot.txId < b.now.snapshot.txId ? -1 : 1));
    return { height, written, ...this.#run, changes: changes.concat(this.#run.changes) };
  }

  #tx(txId: TxId): Tx {
    return this.#touched.get(txId)?.now ?? this.#tally.tx(txId);
  }

  #save(): void {
    for (const touched of this.#unsaved) {
      const { saved, now } = touched;
      if (this.#version < 2) this.#store.putTx(now, saved.snapshot.votes);
      else {
        touched.row = encodeRow(now);
        this.#store.putRow(now, touched.row);
      }
      touched.saved = now;
      this.#tally.remember(now);
    }
    this.#unsaved = [];
  }

  #put(txId: TxId, fields: Partial<Tx>): void {
    const tx = this.#tx(txId);
    this.#replace(tx, { ...tx, ...fields });
  }

  /** @param now a new object */
  #replace(tx: Tx, now: Tx): void {
    const { txId } = tx.snapshot;
    const touched = this.#touched.get(txId) ?? { before: tx, saved: tx, now: tx, row: null };
    this.#touched.set(txId, touched);
    if (touched.saved === tx) this.#unsaved.push(touched);
    touched.now = now;
    const { lone } = this.#tally.head;
    if (tx.opener !== null) lone.set(tx.opener, (lone.get(tx.opener) ?? 0) - 1);
    if (now.opener !== null) lone.set(now.opener, (lone.get(now.opener) ?? 0) + 1);
  }

  #decide(
    txId: TxId,
    votes: readonly VerifiedVote[],
    deadlinePassed: boolean,
    listener?: ReturnType<OnVotes>,
  ): void {
    const set = this.#tally.setOf(this.#tx(txId).snapshot);
    const bans = this.#grades;
    const verify = this.#verify;
    let input = { votes, nowMs: this.#run.timeMs, deadlinePassed };
    for (;;) {
      const { snapshot } = this.#tx(txId);
      // Trace only the first call of `decide`, because the later iterations pass no votes.
      const told = input.votes.length > 0 ? listener : undefined;
      const decision = decide(snapshot, input, { set, bans, verify, onStep: told?.onStep });
      told?.decided(decision, snapshot);
      if (decision.writes !== null) this.#apply(decision.writes);
      if (!decision.more) break;
      input = { ...input, votes: [] };
    }
    if (this.#tx(txId).snapshot.record?.unanimous) this.#claim(txId);
  }

  #claim(txId: TxId): void {
    const { snapshot } = this.#tx(txId);
    const set = this.#tally.setOf(snapshot);
    const decision = decideClaim(withoutExcluded(snapshot, set), set, this.#verify);
    if (decision.kind === "claim") this.#apply(decision.writes);
  }

  #apply(writes: TxWrites): void {
    const { txId, status, newVotes } = writes;
    const tx = this.#tx(txId);
    const { snapshot: before, clocks, opener } = tx;
    const applied = applyWrites(before, writes);
    // Keep the same map if no vote is new, so that the votes are not compared or encoded again.
    const snapshot = newVotes.length > 0 ? applied : { ...applied, votes: before.votes };
    const { votes, record } = snapshot;
    this.#run.commits.push({ writes, before: before.status });
    for (const ban of writes.bans) this.#ban(ban);
    const { rules, trustees } = this.#tally.setOf(snapshot);
    const isLone = record?.deadlineAtMs === null;
    const isAwaited =
      votes.size < trustees.length &&
      trustees.some((t) => !votes.has(t.nodeId) && !this.#grades.has(t.peerId));
    const isJudged = status === "ABORTED_BYZANTINE" || record?.absent !== null || !isAwaited;
    const hasDeadline = !isLone && (status === "COLLECTING" || !isJudged);
    const settles = () =>
      before.status === status ? clocks.settle : this.#start("settle", rules.settleMs);
    this.#replace(tx, {
      ...tx,
      snapshot,
      clocks: {
        settle: status === "THRESHOLD_REACHED" ? settles() : null,
        deadline: hasDeadline
          ? (clocks.deadline ?? this.#start("deadline", rules.deadlineMs))
          : null,
        day: clocks.day ?? this.#start("day", LIMITS.loneTransactionMs),
      },
      opener: isLone && status === "COLLECTING" ? (opener ?? newVotes[0]?.peerId ?? null) : null,
    });
    if (this.#version >= 2 && newVotes.length > 0) this.#notePlaces(tx, newVotes);
    for (const violation of writes.violations) this.#accuse(violation);
  }

  /** @param before the id before it recorded these votes */
  #notePlaces(before: Tx, newVotes: readonly VerifiedVote[]): void {
    const { txId, votes } = before.snapshot;
    const now = this.#tx(txId);
    assert(now.snapshot.votes.size === votes.size + newVotes.length, "no vote is replaced");
    const onId = this.#opened.byId.get(txId);
    const added = newVotes.map((one) => {
      const place = onId?.places[onId.votes.indexOf(one)];
      assert(place !== undefined, "a new vote is from this block");
      return place;
    });
    this.#replace(now, { ...now, places: addPlaces(before, added) });
  }

  #start(clock: Clock, ms: number): number {
    const { started } = this.#run;
    started.set(clock, Math.max(ms, started.get(clock) ?? 0));
    return this.#tally.head.height;
  }

  #accuse(violation: Violation): void {
    const { txId, nodeId, type } = violation;
    const { snapshot } = this.#tx(txId);
    const violations = new Map([...snapshot.violations].map(([id, types]) => [id, new Set(types)]));
    if (nodeId !== null) addViolation(violations, nodeId, type);
    this.#put(txId, { snapshot: { ...snapshot, violations } });
    this.#store.putViolation(violation);
    this.#run.changes.push({ kind: "violation", violation });
  }

  #ban(ban: BanEntry): void {
    if (hasEnded(ban, { set: this.#tally.charter })) return;
    if (!outweighs(ban.grade, this.#tally.head.bans.get(ban.peerId)?.grade)) return;
    this.#tally.head.bans.set(ban.peerId, ban);
    this.#grades.set(ban.peerId, ban.grade);
    this.#run.changes.push({ kind: "ban", peerId: ban.peerId, ban });
  }

  /**
   * Records a proven offence, and bans the offender's key. If the key is not in the id's charter,
   * the violation gets no node id, so it does not affect the id's outcome.
   */
  #convict({ violation, ban }: StandaloneViolation): void {
    const { txId, peerId } = violation;
    if (
      this.#store.violationsOf(txId).some((one) => violationIdOf(one) === violationIdOf(violation))
    )
      return;
    const nodeId = this.#tally.setOf(this.#tx(txId).snapshot).byPeerId.get(peerId)?.nodeId ?? null;
    this.#accuse({ ...violation, nodeId });
    this.#ban(ban);
    this.#decide(txId, [], false);
  }

  #takeReports(payload: Payload, proposer: PeerId): void {
    const { confirmed, receipts = [], anchor } = payload;
    const places = placesOf(payload);
    for (const txId of confirmed) this.#confirm(txId, proposer, places.get(txId));
    if (receipts.length > 0) this.#run.changes.push({ kind: "receipts", receipts });
    if (anchor === undefined) return;
    const alike = this.#tally.committee.filter((peer) =>
      isSameAnchor(anchor, this.#tally.head.said.get(peer)?.anchor),
    );
    if (alike.length >= this.#tally.witnesses) this.#run.anchored = anchor;
  }

  #takeSigned({ timers, confirmations }: SignedReports): void {
    const { said } = this.#tally.head;
    for (const report of timers) {
      const marks = laterMarks(this.#tally.marksOf(report.signer), report.marks);
      said.set(report.signer, { height: 0, charter: null, ...said.get(report.signer), marks });
    }
    for (const report of confirmations) {
      const places = placesOf(report);
      for (const txId of report.confirmed) {
        // Earlier reports of this block may have confirmed the result.
        if (this.#tx(txId).snapshot.status === "SUBMITTED")
          this.#confirm(txId, report.signer, places.get(txId));
      }
    }
  }

  #expireClaim(txId: TxId, proposer: PeerId): void {
    const fields = attestExpiry(this.#tx(txId), proposer, this.#tally.charter);
    this.#put(txId, fields);
    if (fields.snapshot === undefined) return;
    const { record, decision } = fields.snapshot;
    const writes = statusWrites(txId, "ABORTED_BYZANTINE", { record, decision });
    this.#run.commits.push({ writes, before: "SUBMITTED" });
  }

  #confirm(txId: TxId, trustee: PeerId, place: Place | undefined): void {
    const { byPeerId } = this.#tally.charter;
    const tx = this.#tx(txId);
    const seenBy = tx.seenBy.filter((peer) => byPeerId.has(peer));
    seenBy.push(trustee);
    const seenIn = seenBy.length === 1 ? place : commonPlace(tx.seenIn, place);
    const isPending = seenBy.length < this.#tally.witnesses;
    const keepsNames = isPending || !signsReports({ version: this.#version });
    const seen = { seenBy: keepsNames ? seenBy : [], seenIn: isPending ? seenIn : undefined };
    this.#replace(tx, { ...tx, ...seen });
    const { claim: value, record } = tx.snapshot;
    if (isPending || value === null) return;
    const named = record && seenIn ? { ...record, chain: seenIn } : null;
    this.#apply(statusWrites(txId, "CONFIRMED", { record: named, decision: null }));
    this.#run.confirmed.push({ txId, value });
  }

  /**
   * Acts on the timers that enough trustees have reported as ended. An honest trustee's report never
   * precedes a vote that it had received when the timer ended. So dissent that reached the honest
   * trustees in time is applied before the result is claimed.
   */
  #endClocks(clock: Clock): void {
    const limit = endedMaxOf({ version: this.#version });
    for (const txId of this.#store.running(clock, 0, this.#tally.agreedMark(clock), limit)) {
      const { snapshot, clocks } = this.#tx(txId);
      if (clocks[clock] === null) continue;
      this.#put(txId, { clocks: { ...clocks, [clock]: null } });
      if (clock === "settle") this.#claim(txId);
      else if (clock === "deadline") this.#decide(txId, [], true);
      else this.#endDay(snapshot);
    }
  }

  /**
   * Handles the end of an id's `day` timer. A lone id (too few votes for a deadline) is removed,
   * and may open again. A finished id loses only its votes. Any other id gets another day.
   */
  #endDay(snapshot: TxSnapshot): void {
    const { txId, status } = snapshot;
    this.#stopDay(txId);
    const { opener, clocks } = this.#tx(txId);
    const isOver = status === "CONFIRMED" || status === "ABORTED_BYZANTINE";
    if (opener !== null) this.#expireLone(snapshot);
    else if (isOver && clocks.deadline === null)
      this.#put(txId, { snapshot: { ...snapshot, votes: new Map() } });
    else
      this.#put(txId, { clocks: { ...clocks, day: this.#start("day", LIMITS.loneTransactionMs) } });
  }

  /** Also drops the id's references to shared proofs, which are kept only for running `day` timers. */
  #stopDay(txId: TxId): void {
    const { clocks, places } = this.#tx(txId);
    this.#put(txId, {
      clocks: { ...clocks, day: null },
      ...(places !== undefined && { places: undefined }),
    });
  }

  /**
   * Removes an id that never got enough votes to start a deadline. Its trustees must still not vote
   * another value, so from rules version 2 on their values are kept, for a node that loses its
   * journal.
   */
  #expireLone(snapshot: TxSnapshot): void {
    const { txId, votes, violations } = snapshot;
    this.#put(txId, { snapshot: { ...emptySnapshot(txId), violations }, opener: null });
    if (this.#tally.charter.rules.version < 2) return;
    const expiredVotes = new Map(this.#tx(txId).expiredVotes);
    for (const { nodeId, peerId } of this.#tally.setOf(snapshot).trustees) {
      const value = votes.get(nodeId)?.vote.value;
      if (value !== undefined) expiredVotes.set(peerId, value);
    }
    this.#put(txId, { expiredVotes });
  }

  /**
   * Adopts the charter once enough proposers have reported it. Its trustees sign from the next
   * block on.
   */
  #adopt(signed: SignedCharter, via: readonly SignedCharter[]): void {
    const { said, charters, bans } = this.#tally.head;
    const hasSeen = this.#tally.charter.trustees.filter(
      ({ peerId }) => said.get(peerId)?.charter === signed.charter.fingerprint,
    );
    if (hasSeen.length < attestationsNeeded(this.#tally.charter, signed.charter)) return;
    charters.push(...via, signed);
    if (excludesFromLoneIds(signed.charter)) this.#reviewLoneIds();
    for (const [peerId, ban] of bans)
      if (hasEnded(ban, { set: this.#tally.charter })) bans.delete(peerId);
    for (const peerId of said.keys())
      if (!this.#tally.charter.byPeerId.has(peerId)) said.delete(peerId);
    this.#run.changes.push({ kind: "config" });
  }

  /**
   * Reviews the lone ids under a new charter, before it ends any ban. Their quota bounds the work.
   *
   * An id whose charter is now two behind is removed, so that it can open again. The contract accepts
   * no result under that charter, so trustees vote under the newest one, which the id would refuse.
   *
   * Any other id records who is banned, because rule 7 outlasts a ban.
   */
  #reviewLoneIds(): void {
    const { charter, head } = this.#tally;
    const endsBans = head.bans.values().some((ban) => hasEnded(ban, { set: charter }));
    this.#save();
    for (const txId of this.#store.loneIds()) {
      const { snapshot } = this.#tx(txId);
      if (this.#tally.setOf(snapshot).epoch < charter.epoch - 1) {
        this.#stopDay(txId);
        this.#expireLone(snapshot);
      } else if (endsBans && excludesFromLoneIds(this.#tally.setOf(snapshot)))
        this.#decide(txId, [], false);
    }
  }
}
