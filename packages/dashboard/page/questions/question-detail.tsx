import type { QuestionView } from "@quorate/api";
import { valueInFull } from "@quorate/api/internal";
import { Difference, useComparison } from "../documents/difference.tsx";
import { inputOf } from "../documents/document-words.ts";
import { ResultDocument } from "../documents/result-document.tsx";
import { type Detail, hashOf } from "../shared/address.ts";
import { segmentOf } from "../shared/api.ts";
import { Copyable } from "../shared/copyable.tsx";
import { Dialog } from "../shared/dialog.tsx";
import { clockTime } from "../shared/format.ts";
import { Progress } from "../shared/lists.tsx";
import { type Fact, Facts } from "../shared/parts.tsx";
import { usePolled } from "../shared/use-polled.ts";
import { isHash } from "../shared/values.tsx";
import { Attempts } from "./attempts.tsx";
import { NextStep } from "./next-step.tsx";
import { ValueGroups } from "./value-groups.tsx";

export function QuestionDetail({ detail }: { detail: Detail }) {
  const { name } = detail;
  const polled = usePolled<QuestionView>(`/v1/questions/${segmentOf(name)}`);
  const question = polled.answer;
  return (
    <Dialog title={`Question ${name}`}>
      {polled.failure?.code === "QUESTION_UNKNOWN" ? <NotAsked name={name} /> : <Progress polled={polled} what="this question" />}
      {/* A correction changes the difference, so it must be read again. */}
      {question && <Question key={question.value} question={question} detail={detail} />}
    </Dialog>
  );
}

function NotAsked({ name }: { name: string }) {
  return (
    <p class="empty" role="status">
      This trustee has not asked this question. If its own records know the name, its backend must give a value.{" "}
      <a href={hashOf({ view: "search", text: name })}>Search for the others' votes on it</a>
    </p>
  );
}

function Question({ question, detail }: { question: QuestionView; detail: Detail }) {
  const comparison = useComparison(question, detail);
  const own = comparison?.first.answer?.here;
  // Once a question has ended, the node lists only this trustee and the dissenters.
  const hasOthers = (question.trustees?.length ?? 0) > 1;
  return (
    <>
      <NextStep question={question} input={own && inputOf(own)} />
      {hasOthers && <ValueGroups question={question} />}
      {comparison && <Difference comparison={comparison} detail={detail} />}
      <Facts facts={factsOf(question, hasOthers)} />
      {question.result && isHash(question.result.value) && <ResultDocument detail={detail} />}
      <Attempts question={question} />
    </>
  );
}

function factsOf({ value, result, askedAt, expiresAt }: QuestionView, isValueShown: boolean): Fact[] {
  return [
    ...(isValueShown || value === result?.value ? [] : [["Own value", <Copyable text={valueInFull(value)} />] as const]),
    ...(result === null ? [] : [["Result", <Copyable text={valueInFull(result.value)} />] as const]),
    ["Asked", clockTime(askedAt)],
    ...(expiresAt === null ? [] : [["Expires", clockTime(expiresAt)] as const]),
  ];
}
