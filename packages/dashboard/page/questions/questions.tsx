import type { NodeStatus, QuestionPage, QuestionView } from "@quorate/api";
import { nextStepOf } from "@quorate/api/internal";
import { type Address, hashOf } from "../shared/address.ts";
import { pathWith } from "../shared/api.ts";
import { clockTime } from "../shared/format.ts";
import { QuestionLink } from "../shared/id-link.tsx";
import { Filters, Pages, Progress } from "../shared/lists.tsx";
import { Badge, Section, Table } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { ShortValue } from "../shared/values.tsx";
import { noteOn, toneOfQuestion } from "./question-words.ts";

const PAGE_ROWS = 50;
const OVERVIEW_ROWS = 5;

/** The view of the questions that this trustee has asked, in the order of their names. */
export function Questions({ address }: { address: Address }) {
  const polled = usePolled<QuestionPage>(pathWith("/v1/questions", { state: address.only, after: address.after, limit: PAGE_ROWS }));
  const choices = { All: undefined, Waiting: "waiting", Disputed: "disputed", Answered: "answered", Overruled: "overruled", Stopped: "withdrawn,expired,exhausted" };
  const empty = address.only === undefined ? "This trustee has asked no question." : "This trustee has no such question.";
  return (
    <Section id="questions" title="Questions" aside={<Filters address={address} choices={choices} />}>
      <Progress polled={polled} what="the questions" />
      {polled.answer && <QuestionTable rows={polled.answer.questions} empty={empty} />}
      <Pages address={address} next={polled.answer?.next} what="questions" />
    </Section>
  );
}

/** The disputed and recently overruled questions for which this trustee has a command, if there are any. */
export function QuestionsInNeed({ status: { questions } }: { status: NodeStatus }) {
  const lists = [questions?.overruled, questions?.held, questions?.split, questions?.disputed];
  const names = [...new Set(lists.flatMap((some) => some?.names ?? []))].join();
  const page = usePolled<QuestionPage>(names === "" ? null : pathWith("/v1/questions", { names })).answer;
  const rows = page?.questions.filter((question) => nextStepOf(question).command !== null) ?? [];
  if (rows.length === 0) return null;
  return (
    <Section id="needs" title="Check this trustee's value" aside={<a href={hashOf({ view: "questions", only: "disputed,overruled" })}>All disputes</a>}>
      <QuestionTable rows={rows} />
    </Section>
  );
}

/** The first few questions without a result, if there are any. Disputed ones come first. */
export function OpenQuestions() {
  const pages = [useFirstPage("disputed"), useFirstPage("waiting")];
  // A question that has just changed its state may be on both pages.
  const open = new Map(pages.flatMap((page) => page?.questions ?? []).map((question) => [question.name, question]));
  if (open.size === 0) return null;
  const hasMore = open.size > OVERVIEW_ROWS || pages.some((page) => page?.next);
  const more = hasMore && <a href={hashOf({ view: "questions", only: "waiting,disputed" })}>More open questions</a>;
  return (
    <Section id="questions" title="Open questions" aside={more}>
      <QuestionTable rows={[...open.values()].slice(0, OVERVIEW_ROWS)} />
    </Section>
  );
}

const useFirstPage = (state: string): QuestionPage | null =>
  usePolled<QuestionPage>(pathWith("/v1/questions", { state, limit: OVERVIEW_ROWS })).answer;

export function QuestionTable({ rows, empty }: { rows: readonly QuestionView[]; empty?: string }) {
  return (
    <Table
      kind="feed"
      rows={rows}
      empty={empty}
      attributesOf={({ name }) => ({ key: name, "data-question": name })}
      columns={{
        Question: ({ name }) => <QuestionLink name={name} />,
        State: (question) => <><Badge tone={toneOfQuestion(question)}>{question.state}</Badge> <small>{noteOn(question)}</small></>,
        Result: ({ result }) => (result === null ? "–" : <ShortValue value={result.value} />),
        Attempt: ({ attempt, result }) => result?.attempt ?? attempt,
        Asked: ({ askedAt }) => clockTime(askedAt),
      }}
    />
  );
}
