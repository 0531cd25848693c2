import {
  attemptId,
  isOpenQuestion,
  isSamePreVote,
  type NodeId,
  type PreVote,
  preVoteOf,
  type Question,
  type QuestionName,
  stateOf,
  withLateValue,
} from "@quorate/core";
import { Job, type Running, runTogether } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { PreVoteHost, PreVotes } from "../pre-votes/pre-votes.ts";
import type { QuestionBook, QuestionChange } from "./question-book.ts";
import type { Roster } from "./roster.ts";

export interface SharingDependencies extends Uses<"clock" | "problems" | "view"> {
  readonly book: QuestionBook;
  readonly roster: Pick<Roster, "outliers" | "noteAgreement">;
  readonly preVotes: PreVotes;
  /** Called for a trustee whose value equals a result, although its vote may be missing. */
  readonly onAgreed: (nodeId: NodeId) => void;
  /** Called for a pre-vote on a question that may be open. */
  readonly onPreVote: (preVote: PreVote) => void;
  readonly onPresence: () => void;
}

/** A value that differs from a result is shared and reported for this long, in ms. */
const LATE_MS = 86_400_000;
/** Maximum such questions that are shared after a start, or asked about. */
const LATE_MAX = 1_000;
/** How often the node makes sure that it has asked their dissenters for news, in ms. */
const INQUIRY_MS = 60_000;

/**
 * Connects the questions with the exchange of pre-votes. It publishes this trustee's pre-votes once
 * they are durable. It passes the others' on to the voter, or applies them itself after the result.
 */
export class QuestionSharing implements PreVoteHost, Running {
  readonly #nodeId: NodeId;
  readonly #deps: SharingDependencies;
  readonly #jobs: { readonly publishing: Job; readonly inquiring: Job };
  readonly #unsent = new Set<QuestionName>();
  #load: "underWay" | "done" | "announced" = "underWay";

  constructor(nodeId: NodeId, dependencies: SharingDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    const publishing = {
      name: "sharing the values of questions",
      everyMs: (): null => null,
      work: (): Promise<void> => this.#publish(),
      advisory: true,
    };
    const inquiring = {
      name: "asking for corrections of late values",
      everyMs: (): number => INQUIRY_MS,
      work: async (): Promise<void> => this.#recentAlarms().forEach((one) => this.#inquire(one)),
      advisory: true,
    };
    this.#jobs = {
      publishing: new Job(publishing, dependencies),
      inquiring: new Job(inquiring, dependencies),
    };
  }

  run(options: Options): Promise<void> {
    return runTogether(Object.values(this.#jobs), options);
  }

  /** Call with each page of the open questions from before this start. */
  onLoaded(questions: readonly Question[]): void {
    for (const { name } of questions) this.#unsent.add(name);
    if (this.#load === "underWay" && this.#deps.book.isLoaded) {
      const overruled = this.#recentAlarms().filter((one) => stateOf(one) === "overruled");
      for (const { name } of overruled) this.#unsent.add(name);
      this.#load = "done";
    }
    if (this.#load !== "announced") this.#jobs.publishing.wake();
  }

  onChanged(changes: readonly QuestionChange[]): void {
    const { preVotes } = this.#deps;
    const asked: QuestionName[] = [];
    const decided: Question[] = [];
    for (const { question, before } of changes) {
      const { name, result, value } = question;
      if (isOpenQuestion(question) && !(before && isOpenQuestion(before))) asked.push(name);
      if (result !== null && before?.result === null) {
        decided.push(question);
        // The exchange stops offering a name at its result, but a peer may still lack this dissent.
        if (result.value !== value) this.#unsent.add(name);
      } else if (before === undefined || !isSamePreVote(preVoteOf(before), preVoteOf(question))) {
        this.#unsent.add(name);
        if (result?.value === value) this.#onAgreed(this.#nodeId);
      }
    }
    for (const question of decided) this.#noteAgreements(question);
    if (asked.length > 0) preVotes.onAsked(asked);
    if (decided.length > 0) preVotes.onResults(decided.map(({ name }) => name));
    for (const question of decided) this.#inquire(question);
    if (this.#unsent.size > 0) this.#jobs.publishing.wake();
  }

  own(name: QuestionName): PreVote | null {
    const question = this.#deps.book.find(name);
    return question === undefined ? null : preVoteOf(question);
  }

  hasRecord(name: QuestionName): boolean {
    return this.#deps.book.hasRecord(name);
  }

  isOverruled(name: QuestionName): boolean {
    const question = this.#deps.book.find(name);
    return question !== undefined && stateOf(question) === "overruled";
  }

  isOpen(name: QuestionName): boolean {
    return this.#deps.book.peek(name) !== undefined;
  }

  onPreVotes(_nodeId: NodeId, preVotes: readonly PreVote[]): void {
    for (const preVote of preVotes) this.#deps.onPreVote(preVote);
  }

  onLateValues(nodeId: NodeId, preVotes: readonly PreVote[]): void {
    const { book } = this.#deps;
    const changes = new Map<QuestionName, Question>();
    for (const { name, value } of preVotes) {
      const stored = changes.get(name) ?? book.find(name);
      const result = stored ? stored.result : book.store.recordsOf(name)[0];
      if (result?.value === value) this.#onAgreed(nodeId);
      if (stored === undefined || stored.result === null) continue;
      const question = withLateValue(stored, nodeId, value, book.nowMs());
      if (question !== stored) changes.set(name, question);
    }
    if (changes.size > 0) book.write({ questions: [...changes.values()] });
  }

  onPresence(): void {
    this.#deps.onPresence();
  }

  async #publish(): Promise<void> {
    const { book, preVotes } = this.#deps;
    const wasLoaded = this.#load === "done";
    const batch = [...this.#unsent].flatMap((name) => this.own(name) ?? []);
    this.#unsent.clear();
    try {
      await book.sync();
    } catch (error) {
      for (const { name } of batch) this.#unsent.add(name);
      throw error;
    }
    if (batch.length > 0) preVotes.publish(batch);
    if (!wasLoaded) return;
    this.#load = "announced";
    preVotes.onLoaded();
  }

  #noteAgreements({ name, value, result }: Question): void {
    const { preVotes, roster, view } = this.#deps;
    if (result === null) return;
    if (value === result.value) this.#onAgreed(this.#nodeId);
    for (const [nodeId, preVote] of preVotes.on(name))
      if (preVote.value === result.value) this.#onAgreed(nodeId);
    // A program with plain votes sends no pre-vote.
    for (const { nodeId } of roster.outliers()) {
      const voted = view.votes(attemptId(name, result.attempt)).get(nodeId)?.vote.value;
      if (voted === result.value) roster.noteAgreement(nodeId);
    }
  }

  #onAgreed(nodeId: NodeId): void {
    this.#deps.onAgreed(nodeId);
    this.#deps.roster.noteAgreement(nodeId);
  }

  /** A dissenter may have corrected its value while this node could not hear it. */
  #inquire({ name, dissent, result, value }: Question): void {
    if (result?.value !== value) return;
    for (const { nodeId } of dissent) this.#deps.preVotes.request(nodeId, name);
  }

  #recentAlarms(): readonly Question[] {
    const { book } = this.#deps;
    return book.store.alarmsSince(book.nowMs() - LATE_MS, LATE_MAX);
  }
}
