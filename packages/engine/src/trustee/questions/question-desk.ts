import {
  advanceQuestion,
  askQuestion,
  attemptId,
  attemptOf,
  compareQuestion,
  confirmQuestion,
  isOpenQuestion,
  needsDecision,
  type Outlier,
  type Question,
  type QuestionFacts,
  type QuestionName,
  type QuestionRequest,
  type QuestionState,
  standingsOf,
  type TxId,
  withdrawQuestion,
  withRecord,
} from "@quorate/core";
import type { OutcomeJournal, QuestionPage } from "@quorate/core/ports";
import type { Options } from "../../shared/uses.ts";
import type { LostResults } from "../feed/lost-results.ts";
import type { PendingQuestions, PreVotes } from "../pre-votes/pre-votes.ts";
import type { NameUses } from "./name-uses.ts";
import type { QuestionBook } from "./question-book.ts";
import { type FactsReader, isAbortFinal, type Moment } from "./question-facts.ts";
import { viewOf, withLoss, withoutOthersValues } from "./question-view.ts";
import type { Asked, Confirmed, QuestionOptions, Questions, QuestionView } from "./questions.ts";
import type { Roster } from "./roster.ts";

export interface DeskDependencies {
  readonly book: QuestionBook;
  readonly facts: FactsReader;
  readonly roster: Pick<Roster, "outliers">;
  readonly nameUses: NameUses;
  readonly preVotes: Pick<PreVotes, "on" | "pending">;
  readonly outcomes: Pick<OutcomeJournal, "get">;
  readonly lost: Pick<LostResults, "lossOfAnswer" | "txIds" | "isChecking">;
  /** For how long the question has been in its settle window, in ms. */
  readonly settledMs: (name: QuestionName) => number;
}

/** A question with all that the node knows about it at this moment. */
interface Compared {
  readonly question: Question;
  readonly facts: QuestionFacts;
}

const byName = (a: Pick<Question, "name">, b: Pick<Question, "name">): number =>
  a.name < b.name ? -1 : 1;

/** Answers the backend's requests, by the rules of `core`. */
export class QuestionDesk implements Questions {
  readonly #openMax: number;
  readonly #deps: DeskDependencies;

  constructor({ openMax }: Pick<QuestionOptions, "openMax">, dependencies: DeskDependencies) {
    this.#openMax = openMax;
    this.#deps = dependencies;
  }

  async ask(
    requests: readonly QuestionRequest[],
    { isDryRun } = { isDryRun: false },
  ): Promise<readonly Asked[]> {
    const { book, nameUses } = this.#deps;
    book.requireRunning();
    const laterIds = nameUses.laterIdsOf(requests.map(({ name }) => name));
    // Most requests need no read of the tally, and keep their place among the plain votes.
    const verdicts = laterIds.size > 0 ? await nameUses.judge(laterIds) : null;

    const { waiting, disputed } = this.counts();
    const moment = this.#deps.facts.now();
    let room = this.#openMax - waiting - disputed;
    const changes = new Map<QuestionName, Question>();
    const find = (name: QuestionName): Question | undefined => changes.get(name) ?? book.find(name);
    const isAsked = (name: QuestionName): boolean => find(name) !== undefined;
    const answers = requests.map((request): Asked => {
      const { name } = request;
      const stored = find(name);
      const refusal = stored ? null : nameUses.refusalOf(request, isAsked, verdicts);
      if (refusal !== null) return refusal;
      const asked = this.#apply(stored, request, moment);
      if (!asked.ok) return asked.error;
      const opens = isOpenQuestion(asked.value) && !(stored && isOpenQuestion(stored));
      if (opens && room-- <= 0) return { kind: "QUESTIONS_FULL", openMax: this.#openMax };
      const compared = this.#compare(asked.value, moment);
      if (compared.question !== stored) changes.set(name, compared.question);
      const view = this.#viewOf(compared);
      return { kind: "ASKED", question: isDryRun ? withoutOthersValues(view, moment.self) : view };
    });
    if (!isDryRun) await this.#save(changes);
    return answers;
  }

  async confirm(names: readonly QuestionName[]): Promise<readonly Confirmed[]> {
    const changes = new Map<QuestionName, Question>();
    const answers = this.#compareAll(names).map((compared): Confirmed => {
      if (compared === null) return { kind: "QUESTION_UNKNOWN" };
      const { question, facts } = compared;
      const confirmed = confirmQuestion(question);
      if (confirmed !== null) changes.set(question.name, confirmed);
      const kind = confirmed === null && question.result === null ? "NOT_DISPUTED" : "CONFIRMED";
      return { kind, question: this.#viewOf({ question: confirmed ?? question, facts }) };
    });
    await this.#save(changes);
    return answers;
  }

  async withdraw(names: readonly QuestionName[]): Promise<readonly (QuestionView | null)[]> {
    const changes = new Map<QuestionName, Question>();
    const views = this.#compareAll(names).map((compared) => {
      if (compared === null) return null;
      const { facts } = compared;
      const ownVote = facts.attempt.ownVote?.value ?? null;
      const question = withdrawQuestion(compared.question, ownVote, facts.nowMs);
      if (question !== compared.question) changes.set(question.name, question);
      return this.#viewOf({ question, facts });
    });
    await this.#save(changes);
    return views;
  }

  get(name: QuestionName): QuestionView | null {
    const [compared] = this.#compareAll([name]);
    return compared ? this.#viewOf(compared) : null;
  }

  list(page: QuestionPage): readonly QuestionView[] {
    const { states, limit } = page;
    const { book, facts, lost } = this.#deps;
    const { store } = book;
    const moment = facts.now();
    const views = new Map<QuestionName, QuestionView>();
    const add = (question: Question): void => {
      const view = this.#viewOf(this.#compare(question, moment));
      if (states.includes(view.state)) views.set(view.name, view);
    };
    // The file has a question with a lost result under its old state.
    const hasResults = states.includes("answered") || states.includes("overruled");
    if (hasResults && !states.includes("waiting") && lost.isChecking)
      throw new Error(
        "the chain may have gone back, and the node is checking which results it has lost",
      );
    let { after } = page;
    do {
      const stored = store.list({ states, after, limit });
      stored.forEach(add);
      after = stored[limit - 1]?.name ?? null;
    } while (after !== null && views.size < limit);
    this.#withLostResults(page.after).forEach(add);
    return [...views.values()].sort(byName).slice(0, limit);
  }

  pending(after: QuestionName | null, limit: number): PendingQuestions {
    const { book, facts, preVotes } = this.#deps;
    book.requireRunning();
    const moment = facts.now();
    const unasked = preVotes.pending(after, limit);
    const disputes = Iterator.from(book.openQuestions())
      .filter((one) => one.dissent.length > 0 && needsDecision(one, moment.charter))
      .toArray();
    const later = disputes.filter(({ name }) => name > (after ?? "")).sort(byName);
    const entries = later.slice(0, limit).map((question) => ({
      name: question.name,
      trustees: standingsOf(question, facts.cached(question, moment))
        .filter(({ value }) => value !== null)
        .map(({ trustee }) => trustee.nodeId),
      dissenters: question.dissent.map(({ nodeId }) => nodeId),
    }));
    return {
      questions: [...unasked.questions, ...entries].sort(byName).slice(0, limit),
      total: unasked.total + disputes.length,
      isComplete: unasked.isComplete && book.isLoaded,
    };
  }

  isPending(name: QuestionName): boolean {
    const { book, preVotes } = this.#deps;
    const others = preVotes.on(name).values();
    return others.some(({ value, hasGivenUp }) => value !== null && !hasGivenUp) && !book.has(name);
  }

  nextChange(name: QuestionName, options: Options): Promise<void> {
    return this.#deps.book.nextChange(name, options);
  }

  nameOf(txId: TxId): QuestionName | null {
    return this.#deps.book.nameOf(txId);
  }

  hasRecord(name: QuestionName): boolean {
    return this.#deps.book.hasRecord(name);
  }

  counts(): Readonly<Record<QuestionState, number>> {
    return this.#deps.book.store.counts();
  }

  openQuestions(): Iterable<Question> {
    return this.#deps.book.openQuestions();
  }

  alarmsSince(timeMs: number, limit: number): readonly Question[] {
    return this.#deps.book.store.alarmsSince(timeMs, limit);
  }

  outliers(): readonly Outlier[] {
    this.#deps.book.requireRunning();
    return this.#deps.roster.outliers();
  }

  #apply(
    stored: Question | undefined,
    request: QuestionRequest,
    { nowMs, expireAfterMs }: Moment,
  ): ReturnType<typeof askQuestion> {
    const { book, facts, roster, outcomes } = this.#deps;
    const { name } = request;
    const asked = askQuestion(stored, request, {
      nowMs,
      expireAfterMs,
      outliers: roster.outliers().map(({ nodeId }) => nodeId),
      voteOn: (attempt) => facts.voteOn(name, attempt),
      isAbortFinal: (attempt) => isAbortFinal(attemptId(name, attempt), outcomes),
    });
    if (!asked.ok || stored !== undefined) return asked;
    // The others may have got the result before this backend asked.
    const records = book.store.recordsOf(name);
    const value = records.reduce<Question>(
      (known, record) => withRecord(known, record, nowMs),
      asked.value,
    );
    return { ...asked, value };
  }

  /** Applies the newest pre-votes, which the next review would apply a moment later. */
  #compare(stored: Question, moment: Moment): Compared {
    const facts = this.#deps.facts.cached(stored, moment);
    // Only a review leaves an attempt, because it reads that attempt's votes first.
    const apply = facts.attempt.isAbortFinal ? compareQuestion : advanceQuestion;
    return { question: apply(stored, facts), facts };
  }

  #compareAll(names: readonly QuestionName[]): readonly (Compared | null)[] {
    const { book, facts } = this.#deps;
    book.requireRunning();
    const moment = facts.now();
    return names.map((name) => {
      const stored = book.find(name);
      return stored === undefined ? null : this.#compare(stored, moment);
    });
  }

  /** A repeated request waits too, because the first one's write may not be durable yet. */
  async #save(changes: ReadonlyMap<QuestionName, Question>): Promise<void> {
    const { book } = this.#deps;
    if (changes.size > 0) book.write({ questions: [...changes.values()] });
    await book.sync();
  }

  #withLostResults(after: QuestionName | null): readonly Question[] {
    const { book, lost } = this.#deps;
    const names = lost.txIds().flatMap((txId) => attemptOf(txId)?.name ?? []);
    return names.filter((name) => name > (after ?? "")).flatMap((name) => book.find(name) ?? []);
  }

  #viewOf({ question, facts }: Compared): QuestionView {
    const { name, result } = question;
    const view = viewOf(question, facts, this.#deps.settledMs(name));
    const lost =
      result && this.#deps.lost.lossOfAnswer(attemptId(name, result.attempt), result.value);
    return lost === null ? view : withLoss(view, lost);
  }
}
