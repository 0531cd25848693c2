import {
  attemptIds,
  attemptOf,
  type Question,
  type QuestionName,
  type TxId,
  type Value,
  withLateValue,
  withRecord,
} from "@quorate/core";
import type { Chain, FeedProgress, QuestionStore, UnaskedRecord } from "@quorate/core/ports";
import { Job, type Running, runTogether } from "@quorate/core/runtime";
import { agreedHead, readSpent } from "../../shared/contract/read-spent.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { OutcomeFeed } from "../feed/outcome-feed.ts";
import type { PreVotes } from "../pre-votes/pre-votes.ts";
import type { QuestionBook, QuestionChange } from "./question-book.ts";

export interface QuestionRecordsDependencies extends Uses<"clock" | "problems"> {
  readonly book: QuestionBook;
  readonly store: Pick<QuestionStore, "progress">;
  readonly feed: OutcomeFeed;
  readonly preVotes: Pick<PreVotes, "on" | "onResults">;
  readonly chain: Pick<Chain, "finalizedHead" | "recordsOf">;
  /** The id's final value, if the node has it from endpoints that it may trust. */
  readonly trustedValue: (txId: TxId) => Value | null;
  /** Has the node confirm the id soon. */
  readonly confirm: (txId: TxId) => void;
}

/** The feed's entries in one transaction, which takes about 20 ms. */
const PAGE = 500;
/** The pause after a full page, and the interval at which a closed feed is tried again, in ms. */
const PAUSE_MS = { behind: 20, closed: 1_000 } as const;
/** Maximum questions that are looked up in the contract at once, which takes eight calls. */
export const LOOKUPS_MAX = 25;

/**
 * Brings the contract's final records to the questions. It reads the outcome feed like any other
 * program, and stores its place together with the results. So a question gets its result in any
 * state, and after any restart, without being looked at.
 *
 * It also stores the records of names that are not asked yet. One lookup then shows that none of a
 * new question's 64 attempts has a record.
 */
export class QuestionRecords implements Running {
  readonly #deps: QuestionRecordsDependencies;
  readonly #job: Job;
  #place: "end" | "behind" | "closed" = "closed";
  /** Whether the feed has caught up with the chain since the node started. */
  #hasCaughtUp = false;
  /** The last answer of `update`. */
  #hasAll = false;
  /** The new questions whose result the feed may lack. They might never vote, and so never look. */
  readonly #unchecked = new Set<QuestionName>();
  readonly #checks: Job;

  constructor(dependencies: QuestionRecordsDependencies) {
    this.#deps = dependencies;
    const plan = {
      name: "reading the results of questions",
      everyMs: (): number | null => (this.#place === "end" ? null : PAUSE_MS[this.#place]),
      work: async (): Promise<void> => void this.update(),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
    const checks = {
      name: "looking for older results of questions",
      everyMs: (): number | null => (this.#unchecked.size > 0 ? PAUSE_MS.behind : null),
      work: (options: Options): Promise<void> => this.#checkSome(options),
      advisory: true,
    };
    this.#checks = new Job(checks, dependencies);
  }

  onChanged({ question, before }: QuestionChange): void {
    if (question.result !== null) this.#unchecked.delete(question.name);
    const hasAll = this.#hasAll && !this.#deps.feed.lacksOlderResults;
    if (question.result !== null || before !== undefined || hasAll) return;
    this.#unchecked.add(question.name);
    this.#checks.wake();
  }

  run(options: Options): Promise<void> {
    const listen = async ({ signal }: Options): Promise<void> => {
      while (!signal.aborted) {
        await this.#deps.feed.nextEntries({ signal });
        this.#job.wake();
      }
    };
    return runTogether([this.#job, this.#checks, { run: listen }], options);
  }

  /**
   * Applies the feed's next page.
   * @returns whether the store now has every record. If not, `findInContract` must decide
   */
  update(): boolean {
    this.#hasAll = this.#readPage();
    return this.#hasAll;
  }

  #readPage(): boolean {
    const { feed, store } = this.#deps;
    let progress = store.progress();
    let page = feed.read(progress, PAGE);
    // The feed was rebuilt. Applying a record twice changes nothing.
    if (page.kind === "outdated") {
      progress = null;
      page = feed.read(null, PAGE);
    }
    if (page.kind !== "page") {
      this.#place = "closed";
      return false;
    }
    const results = page.entries.filter(({ kind }) => kind === "result");
    const hasUnnamed = progress?.hasUnnamed === true || results.some(({ txId }) => txId === null);
    const { position, stamp } = page.next;
    if (page.entries.length > 0) this.#apply(results, { position, stamp, hasUnnamed });
    this.#place = page.entries.length < PAGE ? "end" : "behind";
    this.#hasCaughtUp ||= feed.hasNewestResults;
    return this.#place === "end" && this.#hasCaughtUp && !hasUnnamed && !feed.lacksOlderResults;
  }

  /**
   * Reads every attempt of these questions from the contract. A record is applied once it is
   * confirmed, which may take a further call.
   * @returns the names that have a record, final or not
   */
  async findInContract(
    names: readonly QuestionName[],
    options: Options,
  ): Promise<ReadonlySet<QuestionName>> {
    const { chain, trustedValue, confirm } = this.#deps;
    const txIds = names.flatMap(attemptIds);
    const spent = await readSpent(chain, txIds, await agreedHead(chain, options), options);
    const found = [...spent.keys()].map((txId) => ({ txId, value: trustedValue(txId) }));
    for (const { txId, value } of found) if (value === null) confirm(txId);
    if (found.length > 0) this.#apply(found);
    return new Set(found.flatMap(({ txId }) => attemptOf(txId)?.name ?? []));
  }

  async #checkSome(options: Options): Promise<void> {
    if (this.#unchecked.size === 0) return;
    if (this.update()) return this.#unchecked.clear();
    // A feed that is only long is read sooner than the contract.
    if (this.#place === "behind") return;
    const names = [...this.#unchecked.values().take(LOOKUPS_MAX)];
    const recorded = await this.findInContract(names, options);
    // A record that is not confirmed yet needs another call, after the other names.
    for (const name of names)
      if (this.#unchecked.delete(name) && recorded.has(name)) this.#unchecked.add(name);
    if (recorded.size > 0) await this.#deps.clock.sleep(PAUSE_MS.closed, options);
  }

  #apply(
    results: readonly { readonly txId: TxId | null; readonly value: Value | null }[],
    progress?: FeedProgress,
  ): void {
    const { book, preVotes } = this.#deps;
    const nowMs = book.nowMs();
    const changes = new Map<QuestionName, Question>();
    const records: UnaskedRecord[] = [];
    for (const { txId, value } of results) {
      const id = txId === null ? null : attemptOf(txId);
      if (id === null || value === null) continue;
      const { name, attempt } = id;
      const stored = changes.get(name) ?? book.find(name);
      if (stored === undefined) {
        records.push({ name, attempt, value });
        continue;
      }
      let question = withRecord(stored, { attempt, value }, nowMs);
      // The cached pre-votes go with the result, and no review may have seen the newest.
      for (const [nodeId, preVote] of preVotes.on(name))
        question = withLateValue(question, nodeId, preVote.value, nowMs);
      if (question !== stored) changes.set(name, question);
    }
    book.write({ questions: [...changes.values()], records, ...(progress && { progress }) });
    if (records.length > 0) preVotes.onResults(records.map(({ name }) => name));
  }
}
