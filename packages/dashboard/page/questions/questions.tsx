import type { QuestionPage, QuestionView } from "@quorate/api";
import { type Address, hashOf } from "../shared/address.ts";
import { pathWith } from "../shared/api.ts";
import { clockTime } from "../shared/format.ts";
import { QuestionLink } from "../shared/id-link.tsx";
import { Filters, Pages, Progress } from "../shared/lists.tsx";
import { Badge, Section, ShortValue, Table } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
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

/** The first few questions without a result, if there are any. */
export function OpenQuestions() {
  const only = "waiting,disputed";
  const page = usePolled<QuestionPage>(pathWith("/v1/questions", { state: only, limit: OVERVIEW_ROWS })).answer;
  if (!page?.questions.length) return null;
  const more = page.next !== null && <a href={hashOf({ view: "questions", only })}>More open questions</a>;
  return (
    <Section id="questions" title="Open questions" aside={more}>
      <QuestionTable rows={page.questions} />
    </Section>
  );
}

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
