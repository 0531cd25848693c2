// Describes questions in plain words.

import type { QuestionView } from "@quorate/api";
import { describeQuestion, describeStandingVote, nextStepOf } from "@quorate/api/internal";
import { clockTime, someNames, type Tone } from "../shared/format.ts";

const TONES: Readonly<Record<string, Tone>> = {
  waiting: "busy",
  disputed: "warn",
  answered: "good",
  overruled: "bad",
  exhausted: "bad",
};

export const toneOfQuestion = ({ state, lost }: QuestionView): Tone =>
  lost === undefined ? (TONES[state] ?? "quiet") : "bad";

/** A few words beside a question's state in a list. */
export function noteOn({ state, awaited, lost }: QuestionView): string {
  if (lost === "checking") return "the chain may have lost its result";
  if (lost !== undefined) return "the chain has lost its result";
  if (state === "disputed") return "the trustees' values differ";
  if (state === "overruled") return "the result differs from this trustee's value";
  return awaited.length === 0 ? "" : `awaits ${someNames(awaited)}`;
}

/** What a question's state means, and what this trustee can do. */
export function meaningOf(question: QuestionView): string {
  const said = describeQuestion(question, clockTime);
  const { advice, command } = nextStepOf(question);
  const step = command === null ? advice : `${advice}:`;
  return [`It is ${question.state}: ${said}.`, describeStandingVote(question), step]
    .filter(Boolean)
    .join(" ");
}
