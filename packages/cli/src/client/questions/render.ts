import type { QuestionState, QuestionView } from "@quorate/api";
import {
  describeQuestion,
  describeStandingVote,
  describeStep,
  groupByValue,
  nextStepOf,
  remarksOn,
} from "@quorate/api/internal";
import { formatValue } from "@quorate/core";
import { COMMAND } from "../../shell/command-name.ts";
import { fields } from "../../shell/table.ts";
import type { Style } from "../../shell/terminal.ts";

export function paintState(state: QuestionState, style: Style): string {
  if (state === "answered") return style.good(state);
  return state === "waiting" || state === "withdrawn" ? style.warn(state) : style.bad(state);
}

/** One line: the question's state, what it waits for, and the command that this trustee needs. */
export function summaryOf(question: QuestionView): string {
  const { name, state } = question;
  const said = `${name} is ${state}: ${describeQuestion(question)}`;
  if (state === "answered") return said;
  return [`${said}.`, describeStandingVote(question), stepOf(question)].filter(Boolean).join(" ");
}

/** A line for each value, with the trustees that have it. */
export function valueLines(question: QuestionView): readonly string[] {
  return groupByValue(question).map(({ label, trustees }) => {
    const names = trustees.map((trustee) => {
      const remarks = remarksOn(trustee, question).join(", ");
      return remarks === "" ? trustee.nodeId : `${trustee.nodeId} (${remarks})`;
    });
    return `${label}: ${names.join(", ")}`;
  });
}

export function renderQuestion(question: QuestionView, style: Style): string {
  const { name, state, value, result, askedAt, expiresAt } = question;
  const values = (question.trustees?.length ?? 0) > 1 ? valueLines(question) : [];
  return fields([
    ["question", style.bold(name)],
    ["state", `${paintState(state, style)}: ${describeQuestion(question)}`],
    ["own value", formatValue(value)],
    ["own vote", describeStandingVote(question)],
    ...values.map((line, at) => [at === 0 ? "values" : "", line] as const),
    ["result", result && formatValue(result.value)],
    ["asked", askedAt],
    ["expires", expiresAt],
    ["next", state === "answered" ? null : stepOf(question)],
  ]);
}

function stepOf(question: QuestionView): string {
  return describeStep(nextStepOf(question, COMMAND));
}
