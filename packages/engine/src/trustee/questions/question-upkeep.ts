import { atTime, blockersOf, type NodeId } from "@quorate/core";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../../shared/uses.ts";
import type { QuestionBook } from "./question-book.ts";
import type { FactsReader } from "./question-facts.ts";
import type { QuestionVoter } from "./question-voter.ts";
import type { Roster } from "./roster.ts";

export interface UpkeepDependencies extends Uses<"clock" | "problems"> {
  readonly book: QuestionBook;
  readonly facts: Pick<FactsReader, "now">;
  readonly roster: Pick<Roster, "refresh">;
  readonly voter: Pick<QuestionVoter, "reviewAll" | "reviewActive" | "reviewExpired">;
}

/** The interval with and without open questions, in ms. */
const TICK_MS = { open: 1_000, idle: 5_000 } as const;
/** Maximum questions in one tick that are repaired after a wrong clock. */
const REPAIRED_MAX = 1_000;

/** Finds the changes that no event reports: of the wall clock, and of who may vote. */
export class QuestionUpkeep implements Running {
  readonly #deps: UpkeepDependencies;
  readonly #job: Job;
  /** The facts of the last tick, as text. */
  #last: { readonly trustees: string; readonly canSign: boolean } | null = null;

  constructor(dependencies: UpkeepDependencies) {
    this.#deps = dependencies;
    const plan = {
      name: "checking the open questions",
      everyMs: (): number => (dependencies.book.hasOpen ? TICK_MS.open : TICK_MS.idle),
      work: async (): Promise<void> => this.#tick(),
      advisory: true,
    };
    this.#job = new Job(plan, dependencies);
  }

  run(options: Options): Promise<void> {
    return this.#job.run(options);
  }

  #tick(): void {
    const { book, roster, voter } = this.#deps;
    this.#noteTrustees();
    voter.reviewExpired();
    this.#undoWrongClock();
    if (!book.isLoaded) return;
    roster.refresh(() => this.#blockers());
    book.verifyLoaded();
  }

  #noteTrustees(): void {
    const { facts, voter } = this.#deps;
    const { trustees: all, canSign } = facts.now();
    const trustees = JSON.stringify(
      all.map(({ isBanned, isFaulty, runsOldRelease }) => [isBanned, isFaulty, runsOldRelease]),
    );
    const last = this.#last;
    this.#last = { trustees, canSign };
    if (trustees !== last?.trustees) voter.reviewAll();
    if (canSign !== last?.canSign) voter.reviewActive();
  }

  /** An alarm from the future was raised by a wrong clock, and so was any expiry among them. */
  #undoWrongClock(): void {
    const { book } = this.#deps;
    const nowMs = book.nowMs();
    const questions = book.store
      .alarmsSince(nowMs, REPAIRED_MAX)
      .map((question) => ({ ...atTime(question, nowMs), changedAtMs: nowMs }));
    if (questions.length > 0) book.write({ questions });
  }

  #blockers(): ReadonlySet<NodeId> {
    const { self, charter } = this.#deps.facts.now();
    const blockers = new Set<NodeId>();
    for (const question of this.#deps.book.openQuestions())
      if (question.dissent.length > 0)
        for (const nodeId of blockersOf(question, self, charter.threshold)) blockers.add(nodeId);
    return blockers;
  }
}
