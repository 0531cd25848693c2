import {
  attemptId,
  attemptIds,
  type Question,
  type QuestionName,
  type ResultItem,
} from "@quorate/core";
import type { QuestionStore, UnaskedRecord } from "@quorate/core/ports";
import type { IdSource } from "../feed/id-sources.ts";

const UNFINISHED = ["waiting", "disputed", "withdrawn", "expired"] as const;
/** The questions in one page, which then has 1,024 ids. */
const PAGE = 16;
/** The results in one page, which takes a few milliseconds to read. */
const RESULTS_PAGE = 500;

/**
 * The attempts of the questions that may still get a result. A question learns its result from the
 * feed, and so would wait for ever if the feed listed that result without its id.
 */
export function unfinishedAttempts(store: () => Pick<QuestionStore, "list">): IdSource {
  return {
    name: "the file of questions",
    async *pages() {
      let after: QuestionName | null = null;
      do {
        const page = { states: UNFINISHED, after, limit: PAGE };
        const names: QuestionName[] = store()
          .list(page)
          .map(({ name }) => name);
        yield names.flatMap(attemptIds);
        after = names[PAGE - 1] ?? null;
      } while (after !== null);
    },
  };
}

/** Yields the results in the file of questions, with those of names that are not asked yet. */
export function* questionResults(store: QuestionStore): Generator<readonly ResultItem[]> {
  const states = ["answered", "overruled"] as const;
  let questions: readonly Question[] = [];
  do {
    questions = store.list({ states, after: questions.at(-1)?.name ?? null, limit: RESULTS_PAGE });
    yield questions.flatMap(({ name, result }) => (result ? itemOf({ name, ...result }) : []));
  } while (questions.length === RESULTS_PAGE);

  let records: readonly UnaskedRecord[] = [];
  do {
    records = store.listRecords(records.at(-1) ?? null, RESULTS_PAGE);
    yield records.map(itemOf);
  } while (records.length === RESULTS_PAGE);
}

function itemOf({ name, attempt, value }: UnaskedRecord): ResultItem {
  return { txId: attemptId(name, attempt), value };
}
