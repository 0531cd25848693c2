import {
  attemptOf,
  LIMITS,
  type Question,
  type QuestionName,
  type TxId,
  type Value,
} from "@quorate/core";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { Intake } from "../voting/intake.ts";
import type { LoneTransactions } from "../voting/lone-transactions.ts";
import type { QuestionBook } from "./question-book.ts";
import { LOOKUPS_MAX, type QuestionRecords } from "./question-records.ts";

/** A vote that is due. It lapses when its question changes. */
export interface Ballot {
  readonly question: Question;
  readonly txId: TxId;
  readonly value: Value;
  /** Whether this trustee has signed the vote before. */
  readonly isRepeat: boolean;
}

export interface CasterDependencies extends Uses<"clock" | "logger" | "problems"> {
  readonly book: QuestionBook;
  readonly records: QuestionRecords;
  readonly intake: Pick<Intake, "cast" | "roomFor">;
  readonly lone: Pick<LoneTransactions, "isOpen">;
  /** False while this trustee's votes would be refused, as under a ban. */
  readonly mayVote: () => boolean;
  /** Called once for each ballot that has left the queue without lapsing. */
  readonly onEnded: (ballot: Ballot, isRecorded: boolean) => void;
}

/** How often a waiting queue looks for room if the tally does not change, in ms. */
const RETRY_MS = 500;

/**
 * Casts the questions' due votes as the node has room for them. Three queues are served in order:
 * votes on ids that others have opened, which need no room, first votes, and retries.
 */
export class QuestionCaster implements Running {
  readonly #deps: CasterDependencies;
  readonly #joining = new Map<QuestionName, Ballot>();
  readonly #first = new Map<QuestionName, Ballot>();
  readonly #retries = new Map<QuestionName, Ballot>();
  readonly #casting = new Map<TxId, Value>();
  readonly #job: Job;

  constructor(dependencies: CasterDependencies) {
    this.#deps = dependencies;
    const plan = {
      name: "casting the votes of questions",
      everyMs: (): number | null => (this.#size > 0 ? RETRY_MS : null),
      work: (options: Options): Promise<void> => this.#castSome(options),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  get #size(): number {
    return this.#joining.size + this.#first.size + this.#retries.size;
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  /** The value of a vote that has left the queue, and has no outcome yet. */
  castingValue(txId: TxId): Value | undefined {
    return this.#casting.get(txId);
  }

  /** Queues a vote in place of its question's earlier one. */
  add(ballot: Ballot): void {
    const { name, attempt } = ballot.question;
    const opening = attempt === 1 && !ballot.isRepeat ? this.#first : this.#retries;
    const queue = this.#deps.lone.isOpen(ballot.txId) ? this.#joining : opening;
    if (!queue.has(name)) this.remove(name);
    queue.set(name, ballot);
    this.#job.wake();
  }

  remove(name: QuestionName): void {
    this.#joining.delete(name);
    this.#first.delete(name);
    this.#retries.delete(name);
  }

  /** A vote that waits for room needs none once another trustee has opened its id. */
  onOpened(txId: TxId): void {
    if (this.#first.size + this.#retries.size === 0) return;
    const name = attemptOf(txId)?.name;
    const ballot = name && (this.#first.get(name) ?? this.#retries.get(name));
    if (ballot && ballot.txId === txId) this.add(ballot);
  }

  /** Call when the tally has changed, since that may have made room. */
  onChanges(): void {
    if (this.#size > 0) this.#job.wake();
  }

  async #castSome(options: Options): Promise<void> {
    const { book, records, mayVote, onEnded } = this.#deps;
    if (this.#size === 0 || !mayVote()) return;
    const chosen = this.#choose();
    if (chosen.length === 0) return;
    // A vote follows from the stored question, so that must survive a crash. Waiting for other
    // questions' writes too would make a busy node vote a frame later than its peers.
    if (!chosen.every(({ question }) => book.isDurable(question.name))) await book.sync();

    // No attempt of the question may have a record. A repeated vote is binding already.
    const knowsRecords = records.update();
    const ballots = knowsRecords ? chosen : chosen.slice(0, LOOKUPS_MAX);
    const unsure = knowsRecords ? [] : ballots.filter(({ isRepeat }) => !isRepeat);
    const names = unsure.map(({ question }) => question.name);
    const recorded = names.length > 0 ? await records.findInContract(names, options) : null;

    for (const ballot of ballots) {
      const { question } = ballot;
      if (!this.#isQueued(ballot)) continue;
      this.remove(question.name);
      if (recorded?.has(question.name) || book.nowMs() >= question.expiresAtMs)
        onEnded(ballot, false);
      else void this.#cast(ballot);
    }
    this.#job.wake();
  }

  /**
   * Votes on open ids go alone, because they use up room. Otherwise a node that joins one batch would
   * open the next as well, and the nodes would vote on each id at different times.
   */
  #choose(): readonly Ballot[] {
    if (this.#joining.size > 0) return [...this.#joining.values()];
    const first = [...this.#first.values().take(LIMITS.votesPerFrameMax)];
    const retries = this.#retries.values().take(LIMITS.votesPerFrameMax - first.length);
    const opening = [...first, ...retries];
    const room = opening.length > 0 ? this.#deps.intake.roomFor(opening.length) : 0;
    return opening.slice(0, room);
  }

  /** Whether the ballot is still due. A review of its unchanged question may have renewed it. */
  #isQueued({ question, value }: Ballot): boolean {
    const { name } = question;
    const queued = this.#joining.get(name) ?? this.#first.get(name) ?? this.#retries.get(name);
    return queued?.question === question && queued.value === value;
  }

  async #cast(ballot: Ballot): Promise<void> {
    const { intake, logger, onEnded } = this.#deps;
    const { txId, value } = ballot;
    this.#casting.set(txId, value);
    let isRecorded = false;
    try {
      const { kind } = await intake.cast({ txId, value, origin: "question" }, true);
      isRecorded = kind === "RECORDED";
      if (!isRecorded) logger.debug("a question's vote was refused", { txId, reason: kind });
    } catch (error) {
      logger.debug("a question's vote could not be cast", { txId, error });
    }
    this.#casting.delete(txId);
    onEnded(ballot, isRecorded);
  }
}
