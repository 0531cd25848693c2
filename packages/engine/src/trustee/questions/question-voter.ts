import {
  advanceQuestion,
  attemptId,
  attemptOf,
  backoffMs,
  emptySnapshot,
  isOpenQuestion,
  LIMITS,
  type NodeId,
  nextStep,
  outliersOn,
  type PreVote,
  type Question,
  type QuestionFacts,
  type QuestionName,
  type Step,
  type TxId,
  type TxSnapshot,
  type Value,
} from "@quorate/core";
import type { OutcomeJournal, TallyFeed, VoteJournal } from "@quorate/core/ports";
import { eachInBatches, type Running, runTogether } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { PreVotes } from "../pre-votes/pre-votes.ts";
import type { QuestionChange } from "./question-book.ts";
import { type Ballot, type CasterDependencies, QuestionCaster } from "./question-caster.ts";
import type { FactsReader } from "./question-facts.ts";
import { ReviewQueue } from "./review-queue.ts";
import type { Roster } from "./roster.ts";

export interface VoterDependencies extends Uses<"view">, Omit<CasterDependencies, "onEnded"> {
  readonly facts: FactsReader;
  readonly roster: Pick<Roster, "noteDissent">;
  readonly preVotes: Pick<PreVotes, "on" | "request">;
  readonly store: Pick<TallyFeed, "read">;
  readonly journal: Pick<VoteJournal, "get">;
  readonly outcomes: Pick<OutcomeJournal, "get">;
  /** Whether the node knows that its tally lacks blocks of the log. */
  readonly isBehind: () => boolean;
  /** Asks for an abort's certificate, unless the outcome journal has it. */
  readonly requestCertificate: (txId: TxId) => void;
  /** Called with each page of the open questions from before this start, until all are loaded. */
  readonly onLoaded: (questions: readonly Question[]) => void;
}

/** This process's votes on one attempt. */
interface Casts {
  readonly attempt: number;
  readonly count: number;
  /** The vote is not repeated before this time, by the monotonic clock. */
  readonly repeatAtMs: number;
  readonly isRecorded: boolean;
}

/** A wait that ends with time. `tally` is a final abort's wait for the tally to show it. */
interface TimedWait {
  readonly kind: "settling" | "tally";
  /** By the monotonic clock. */
  readonly sinceMs: number;
}

/** The pause before a refused or lost vote is cast again, in ms. It doubles each time. */
const REPEAT_MS = { first: 1_000, max: 300_000 } as const;
/** How long a final abort waits for the tally to show its votes, in ms. */
const TALLY_LAG_MS = 30_000;

/**
 * Drives the open questions. A **review** reads a question's current attempt, applies the rules of
 * `core`, stores the changes, and queues the vote that is due. It is idempotent, and runs only when
 * something has happened to the question:
 *
 *     a request, a pre-vote, a vote, a final abort, a timer ──► urgent ──┐
 *                                                                        ├─► review ─► QuestionCaster
 *     a start, a gap, a new charter, a ban, an expiry ───────► backlog ──┘
 */
export class QuestionVoter implements Running {
  readonly #nodeId: NodeId;
  readonly #deps: VoterDependencies;
  readonly #caster: QuestionCaster;
  readonly #queue: ReviewQueue;
  readonly #casts = new Map<QuestionName, Casts>();
  readonly #waits = new Map<QuestionName, TimedWait>();
  /** The questions that have their t values, and may wait only for a node to be online or to sign. */
  readonly #active = new Set<QuestionName>();
  /** The questions with a dissenter, which may have withdrawn its value and restarted meanwhile. */
  readonly #disputed = new Set<QuestionName>();
  /** No reviewed question expires before this time, in ms since the Unix epoch. */
  #firstExpiryMs = Number.POSITIVE_INFINITY;

  constructor(nodeId: NodeId, dependencies: VoterDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    const onEnded = (ballot: Ballot, isRecorded: boolean): void => this.#onCast(ballot, isRecorded);
    this.#caster = new QuestionCaster({ ...dependencies, onEnded });
    this.#queue = new ReviewQueue({
      ...dependencies,
      load: () => this.#load(),
      review: (names, options) => this.#review(names, options),
    });
  }

  run(options: Options): Promise<void> {
    return runTogether([this.#deps.records, this.#queue, this.#caster], options);
  }

  /** The value of a question's vote that is being cast. The journal may not have it yet. */
  castingValue(txId: TxId): Value | undefined {
    return this.#caster.castingValue(txId);
  }

  /** For how long the question has been in its settle window, in ms. */
  settledMs(name: QuestionName): number {
    return this.#waitedMs(name, "settling");
  }

  onChanged({ question, before }: QuestionChange): void {
    const { name, value, attempt, isReady } = question;
    const isOpen = isOpenQuestion(question);
    this.#caster.remove(name);
    // A new value gets a settle window of its own.
    const isSame =
      value === before?.value && attempt === before.attempt && isReady === before.isReady;
    if (!isOpen || !isSame) this.#waits.delete(name);
    if (!isOpen || question.dissent.length === 0) this.#disputed.delete(name);
    if (isOpen) return this.#reviewSoon(name);
    this.#casts.delete(name);
    this.#active.delete(name);
    this.#queue.forget(name);
  }

  /** Call with ids that have changed in the view. */
  onView(txIds: Iterable<TxId>): void {
    if (!this.#deps.book.hasOpen) return;
    this.#caster.onChanges();
    for (const txId of txIds) {
      const id = attemptOf(txId);
      if (id === null || this.#queue.has(id.name)) continue;
      if (!this.#awaitsOthers(id.name, id.attempt, txId)) this.#reviewSoon(id.name);
    }
  }

  onPreVote({ name, value, attempt }: PreVote): void {
    if (this.#queue.has(name)) return;
    const question = this.#deps.book.peek(name);
    const isAsExpected =
      question?.value === value && question.attempt === attempt && question.dissent.length === 0;
    if (!isAsExpected || !this.#awaitsOthers(name, attempt, attemptId(name, attempt)))
      this.#reviewSoon(name);
  }

  /** Call when another trustee has voted on the id, before the tally shows it. */
  onOpened(txId: TxId): void {
    this.#caster.onOpened(txId);
  }

  onFinalAborts(txIds: readonly TxId[]): void {
    for (const { name } of txIds.flatMap((txId) => attemptOf(txId) ?? [])) this.#reviewSoon(name);
  }

  /** Call when any attempt may have changed unseen, as after a gap or a change of charter. */
  reviewAll(): void {
    for (const { name } of this.#deps.book.openQuestions()) this.#queue.addToBacklog(name);
  }

  /** Call when a trustee has gone online or offline, or this node can sign again. */
  reviewActive(): void {
    for (const name of this.#active) this.#reviewSoon(name);
    for (const name of this.#disputed) this.#queue.addToBacklog(name);
  }

  reviewExpired(): void {
    const { book } = this.#deps;
    const nowMs = book.nowMs();
    if (nowMs < this.#firstExpiryMs) return;
    this.#firstExpiryMs = Number.POSITIVE_INFINITY;
    for (const { name, expiresAtMs } of book.openQuestions()) {
      if (expiresAtMs <= nowMs) this.#queue.addToBacklog(name);
      else this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiresAtMs);
    }
  }

  #load(): readonly QuestionName[] {
    const { book, onLoaded } = this.#deps;
    const questions = book.loadPage();
    onLoaded(questions);
    return questions.map(({ name }) => name);
  }

  /** Whether this trustee's vote on the attempt is cast, so that further votes need no review. */
  #awaitsOthers(name: QuestionName, attempt: number, txId: TxId): boolean {
    const { view } = this.#deps;
    if (view.status(txId) === "ABORTED_BYZANTINE") return false;
    if (this.castingValue(txId) !== undefined) return true;
    const casts = this.#casts.get(name);
    const stored = view.votes(txId).get(this.#nodeId);
    const isInTally = stored !== undefined && stored.vote.epoch === view.record(txId)?.epoch;
    return casts?.attempt === attempt && casts.isRecorded && isInTally;
  }

  /** It does not look the name up, because the store may fail, and the caller must not. */
  #reviewSoon(name: QuestionName): void {
    if (this.#deps.book.mayBeOpen(name)) this.#queue.add(name);
  }

  #onCast({ question, txId }: Ballot, isRecorded: boolean): void {
    const { book, clock } = this.#deps;
    const { name, attempt } = question;
    if (!book.mayBeOpen(name)) return;
    const count = this.#castsOn(question)?.count ?? 0;
    const repeatAtMs = clock.monotonicMs() + backoffMs(count, REPEAT_MS.first, REPEAT_MS.max);
    this.#casts.set(name, { attempt, count: count + 1, repeatAtMs, isRecorded });
    if (!this.#awaitsOthers(name, attempt, txId)) this.#reviewSoon(name);
  }

  #castsOn({ name, attempt }: Question): Casts | undefined {
    const casts = this.#casts.get(name);
    return casts?.attempt === attempt ? casts : undefined;
  }

  /** Removes each name from `left` once it is reviewed. */
  async #review(left: Set<QuestionName>, options: Options): Promise<void> {
    const { book, store } = this.#deps;
    const decide = (reads: ReadonlyMap<Question, TxSnapshot>): void => {
      this.#decide(reads);
      for (const { name } of reads.keys()) left.delete(name);
    };
    const cached = new Map<Question, TxSnapshot>();
    const uncached: Question[] = [];
    for (const name of left) {
      const question = book.findOpen(name);
      const snapshot = question && this.#cachedAttempt(question);
      if (question === undefined) left.delete(name);
      else if (snapshot) cached.set(question, snapshot);
      else uncached.push(question);
    }
    decide(cached);
    const read = new Map<Question, TxSnapshot>();
    await eachInBatches(uncached, async (question) => {
      const txId = attemptId(question.name, question.attempt);
      read.set(question, (await store.read(txId, options)).snapshot);
    }).finally(() => decide(read));
    // A hold must survive a crash, and the vote behind it may be purged before the next start.
    await book.sync();
  }

  /** The current attempt as the view has it, or null if the store must be read. */
  #cachedAttempt(question: Question): TxSnapshot | null {
    const { view, journal, outcomes } = this.#deps;
    const txId = attemptId(question.name, question.attempt);
    const cached = view.snapshot(txId);
    if (cached === null) return null;
    if (cached.version > 0n) return cached.snapshot;
    // An id that the node has never met is taken as unused. If it is old, the vote on it is merely
    // late, and the review after that vote reads it.
    const isNew = !this.#castsOn(question) && !journal.get(txId) && !outcomes.get(txId);
    return isNew && !this.#haveOthersMovedOn(question) ? emptySnapshot(txId) : null;
  }

  #haveOthersMovedOn({ name, attempt }: Question): boolean {
    const { view, preVotes } = this.#deps;
    if (attempt === LIMITS.questionAttemptsMax) return false;
    const isAhead = (preVote: PreVote): boolean => preVote.attempt > attempt;
    return (
      preVotes.on(name).values().some(isAhead) || view.status(attemptId(name, attempt + 1)) !== null
    );
  }

  #decide(reads: ReadonlyMap<Question, TxSnapshot>): void {
    if (reads.size === 0) return;
    const { book, facts } = this.#deps;
    const moment = facts.now();
    const changes: Question[] = [];
    for (const [question, read] of reads) {
      // A question that has changed during the read is up for another review.
      if (book.findOpen(question.name) !== question) continue;
      const next = this.#stepOf(question, facts.of(question, this.#newest(read), moment));
      if (next !== question) changes.push(next);
    }
    // The write leads to another review, which takes the next step.
    if (changes.length > 0) book.write({ questions: changes });
  }

  /** The tally may have changed during a read. */
  #newest(read: TxSnapshot): TxSnapshot {
    const cached = this.#deps.view.snapshot(read.txId);
    return cached !== null && cached.version > 0n ? cached.snapshot : read;
  }

  /** Takes one step. Returns the question to store, or the same one if it votes or waits. */
  #stepOf(question: Question, facts: QuestionFacts): Question {
    const { name, expiresAtMs } = question;
    this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiresAtMs);
    if (this.#awaitsTally(name, facts)) {
      this.#caster.remove(name);
      this.#queue.addAfter(name, TALLY_LAG_MS);
      return question;
    }
    for (const nodeId of outliersOn(question, facts)) this.#deps.roster.noteDissent(nodeId, name);
    const advanced = advanceQuestion(question, facts);
    if (advanced !== question) return advanced;

    this.#requestMissing(question, facts);
    const step = nextStep(question, facts, this.settledMs(name));
    if (step.kind === "store") return step.question;
    this.#plan(question, facts, step);
    return question;
  }

  /** In BFT mode an abort's signatures can arrive before the block that holds its votes. */
  #awaitsTally(name: QuestionName, { attempt }: QuestionFacts): boolean {
    if (!attempt.isAbortFinal || attempt.isAborted) return false;
    this.#noteWait(name, "tally");
    return this.#deps.isBehind() || this.#waitedMs(name, "tally") < TALLY_LAG_MS;
  }

  #requestMissing(question: Question, facts: QuestionFacts): void {
    const { preVotes, requestCertificate } = this.#deps;
    const { name, attempt, dissent } = question;
    // The outcome feed asks for missed certificates too, but at a falling rate.
    const wasAbsent = facts.attempt.isAborted && facts.attempt.ownVote === null;
    if (wasAbsent || this.#haveOthersMovedOn(question))
      requestCertificate(attemptId(name, attempt));
    if (dissent.length > 0) this.#disputed.add(name);
    // A dissenter that has withdrawn and then restarted no longer offers the name.
    for (const { nodeId } of dissent)
      if (!facts.preVotes.has(nodeId)) preVotes.request(nodeId, name);
  }

  #plan(question: Question, facts: QuestionFacts, step: Exclude<Step, { kind: "store" }>): void {
    const { name, attempt, isReady } = question;
    const { ownVote } = facts.attempt;
    const kind = step.kind === "wait" ? step.wait.kind : null;
    const isActive = isReady || ownVote !== null || kind === "pause" || !facts.canSign;
    if (isActive) this.#active.add(name);
    else this.#active.delete(name);

    if (step.kind === "wait") {
      this.#caster.remove(name);
      this.#noteWait(name, kind === "settling" ? kind : null);
      if (step.reviewInMs !== null) this.#queue.addAfter(name, step.reviewInMs);
      return;
    }
    const txId = attemptId(name, attempt);
    const pauseMs = (this.#castsOn(question)?.repeatAtMs ?? 0) - this.#deps.clock.monotonicMs();
    if (pauseMs > 0) this.#queue.addAfter(name, pauseMs);
    if (pauseMs > 0 || this.castingValue(txId) !== undefined) this.#caster.remove(name);
    else this.#caster.add({ question, txId, value: step.value, isRepeat: ownVote !== null });
  }

  #noteWait(name: QuestionName, kind: TimedWait["kind"] | null): void {
    if (kind === null) this.#waits.delete(name);
    else if (this.#waits.get(name)?.kind !== kind)
      this.#waits.set(name, { kind, sinceMs: this.#deps.clock.monotonicMs() });
  }

  #waitedMs(name: QuestionName, kind: TimedWait["kind"]): number {
    const wait = this.#waits.get(name);
    return wait?.kind === kind ? this.#deps.clock.monotonicMs() - wait.sinceMs : 0;
  }
}
