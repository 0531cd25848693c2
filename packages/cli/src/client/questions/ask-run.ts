import { setTimeout as sleep } from "node:timers/promises";
import { ApiError, type NodeClient, type QuestionView } from "@quorate/api";
import { describeStandingVote, isWaiting, retry } from "@quorate/api/internal";
import { formatValue } from "@quorate/core";
import { describeError } from "../../shell/failure.ts";
import { Remarks } from "../voting/progress.ts";
import { BATCH_ROWS, giveRows, type RowAnswer } from "./give-rows.ts";
import { PackedBatches } from "./packed-batches.ts";
import { summaryOf } from "./render.ts";
import type { Row, Rows } from "./rows.ts";

export interface RunOptions {
  readonly replace: boolean;
  readonly wait: boolean;
  /** Whether to keep every row's question and failure, for `questions` and `failures`. */
  readonly keepsAll: boolean;
  readonly signal: AbortSignal;
  readonly onRetry: (error: ApiError) => void;
  readonly onProgress: () => void;
}

export interface Failure {
  readonly name: string;
  readonly line: number | undefined;
  readonly message: string;
}

/** How far a row has got. The value of a remaining row may not be stored. */
const STAGES = ["remaining", "waiting", "answered", "failed"] as const;
type Stage = (typeof STAGES)[number];

/** Rows that share a request, each with its place in the file's rows. */
type Batch = readonly { readonly at: number; readonly row: Row }[];

/** How long a pass waits for the first open question to end, in ms. */
const WAIT_MS = 2_000;
/** The minimum pause between two passes, in ms. A node that is stopping ends each wait early. */
const PAUSE_MS = 250;
/** The pause after a row's transient refusal, in ms. */
const REFUSED_PAUSE_MS = 1_000;

/**
 * Gives rows to one node, and awaits their results. Each pass gives the remaining rows, and reads the
 * waiting ones, a batch at a time. Between batches it keeps one byte for each row.
 */
export class AskRun {
  readonly counts: Record<Stage, number>;
  readonly someFailures = new Remarks();
  /** Whether the node has refused a row because it has another value for that question. */
  hasOtherValues = false;
  /** The rows for which this trustee's vote for an earlier value stands. */
  readonly standingVotes = new Remarks();
  /** The waiting question that most needs attention, or else the last one reported. */
  example: QuestionView | null = null;

  readonly #client: NodeClient;
  readonly #rows: Rows;
  readonly #options: RunOptions;
  readonly #stages: Uint8Array;
  readonly #questions = new PackedBatches<QuestionView>();
  readonly #failures = new PackedBatches<Failure>();

  constructor(client: NodeClient, rows: Rows, options: RunOptions) {
    this.#client = client;
    this.#rows = rows;
    this.#options = options;
    this.#stages = new Uint8Array(rows.length);
    this.counts = { answered: 0, waiting: 0, failed: 0, remaining: rows.length };
  }

  get isFinished(): boolean {
    return this.counts.remaining === 0 && (this.counts.waiting === 0 || !this.#options.wait);
  }

  /** Each question as the node last reported it. */
  questions(): Generator<QuestionView> {
    return this.#questions.values();
  }

  failures(): Generator<Failure> {
    return this.#failures.values();
  }

  /** Ends when all rows are finished, or the signal aborts. @throws ApiError if it is permanent */
  async run(): Promise<void> {
    const { wait, signal } = this.#options;
    try {
      await this.#giveRemaining();
      while (!this.isFinished) {
        if (wait && this.counts.waiting > 0) await this.#readWaiting();
        if (this.counts.remaining === 0) continue;
        await sleep(REFUSED_PAUSE_MS, null, { signal });
        await this.#giveRemaining();
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  async #giveRemaining(): Promise<void> {
    const { replace, signal } = this.#options;
    for (const batch of this.#batchesIn("remaining")) {
      const rows = batch.map(({ row }) => row);
      const answers = await this.#retry(() => giveRows(this.#client, rows, { replace, signal }));
      for (const [i, answer] of answers.entries()) {
        const message = answer instanceof ApiError ? null : describeStandingVote(answer);
        const { txId, line } = rows[i] ?? {};
        if (message !== null) this.standingVotes.add({ line, message: `${txId}: ${message}` });
      }
      this.#record(batch, answers);
      // A full node would refuse the later batches too.
      if (answers.every((one) => one instanceof ApiError && one.code === "QUESTIONS_FULL")) return;
    }
  }

  async #readWaiting(): Promise<void> {
    const { signal } = this.#options;
    const firstAt = this.#stages.indexOf(STAGES.indexOf("waiting"));
    const first = this.#rows.slice(firstAt, firstAt + 1)[0]?.txId ?? "";
    await this.#retry(() => this.#client.question(first, { waitMs: WAIT_MS, signal }));
    const { waiting } = this.counts;
    const startMs = performance.now();
    for (const batch of this.#batchesIn("waiting")) {
      const names = batch.map(({ row }) => row.txId);
      const read = await this.#retry(() => this.#client.readBatch(names, { signal }));
      this.#record(
        batch,
        names.map((name) => read.get(name) ?? null),
      );
    }
    if (this.counts.waiting === 0) return;
    // Reading questions that do not move takes at most a fifth of the node's time.
    const idleMs = this.counts.waiting < waiting ? 0 : 4 * (performance.now() - startMs);
    await sleep(Math.max(PAUSE_MS, idleMs), null, { signal });
  }

  /** The command's own timeout, or a person, ends the retries. */
  #retry<T>(call: () => Promise<T>): Promise<T> {
    const { signal, onRetry } = this.#options;
    return retry(call, { retryMs: Number.POSITIVE_INFINITY, signal, onRetry });
  }

  *#batchesIn(stage: Stage): Generator<Batch> {
    for (let from = 0; from < this.#rows.length; from += BATCH_ROWS) {
      if (!this.#stages.subarray(from, from + BATCH_ROWS).includes(STAGES.indexOf(stage))) continue;
      yield this.#rows
        .slice(from, from + BATCH_ROWS)
        .map((row, i) => ({ at: from + i, row }))
        .filter(({ at }) => this.#stageAt(at) === stage);
    }
  }

  /** @param answers null for a question that the node has lost, whose value is then given again */
  #record(batch: Batch, answers: readonly (RowAnswer | null)[]): void {
    const { keepsAll, onRetry, onProgress } = this.#options;
    const questions: QuestionView[] = [];
    const failures: Failure[] = [];
    for (const [i, { at, row }] of batch.entries()) {
      const answer = answers[i] ?? null;
      if (answer === null || (answer instanceof ApiError && answer.retryable)) {
        this.#move(at, "remaining");
        if (answer !== null) onRetry(answer);
        continue;
      }
      const message = failureOf(answer, row.value);
      if (message !== null) failures.push({ name: row.txId, line: row.line, message });
      if (answer instanceof ApiError) {
        this.hasOtherValues ||= answer.code === "ALREADY_VOTED";
        this.#move(at, "failed");
        continue;
      }
      this.#move(at, message !== null ? "failed" : isWaiting(answer) ? "waiting" : "answered");
      questions.push(answer);
      if (isBetterExample(answer, this.example)) this.example = answer;
    }
    for (const failure of failures) this.someFailures.add(failure);
    if (keepsAll) {
      const number = Math.floor((batch[0]?.at ?? 0) / BATCH_ROWS);
      this.#questions.put(number, questions);
      this.#failures.put(number, failures);
    }
    onProgress();
  }

  #stageAt(at: number): Stage {
    return STAGES[this.#stages[at] ?? 0] ?? "remaining";
  }

  #move(at: number, stage: Stage): void {
    this.counts[this.#stageAt(at)]--;
    this.counts[stage]++;
    this.#stages[at] = STAGES.indexOf(stage);
  }
}

/** Why a row has failed. Null if its value is the result, or can still become it. */
export function failureOf(answer: RowAnswer, value: bigint): string | null {
  if (answer instanceof ApiError) return describeError(answer);
  const { name, state, result } = answer;
  if (isWaiting(answer) || result?.value === value.toString()) return null;
  if (state !== "answered") return summaryOf(answer);
  // Another program has corrected the node's value.
  return `${name} has the result ${formatValue(answer.value)}, and not this command's ${formatValue(value)}`;
}

function isBetterExample(question: QuestionView, example: QuestionView | null): boolean {
  const rank = (one: QuestionView): number =>
    isWaiting(one) ? (one.state === "disputed" ? 2 : 1) : 0;
  return example === null || example.name === question.name || rank(question) > rank(example);
}
