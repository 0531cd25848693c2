import { attemptIds, type QuestionName } from "@quorate/core";
import type { IdSource } from "../feed/id-sources.ts";
import type { Questions } from "./questions.ts";

const UNFINISHED = ["waiting", "disputed", "withdrawn", "expired"] as const;
/** The questions in one page, which then has 1,024 ids. */
const PAGE = 16;

/**
 * The attempts of the questions that may still get a result. A question learns its result from the
 * feed, and so would wait for ever if the feed listed that result without its id.
 */
export function unfinishedAttempts(questions: () => Pick<Questions, "list"> | undefined): IdSource {
  return {
    name: "the file of questions",
    async *pages() {
      let after: QuestionName | null = null;
      do {
        const page = { states: UNFINISHED, after, limit: PAGE };
        const names: QuestionName[] = (questions()?.list(page) ?? []).map(({ name }) => name);
        yield names.flatMap(attemptIds);
        after = names[PAGE - 1] ?? null;
      } while (after !== null);
    },
  };
}
