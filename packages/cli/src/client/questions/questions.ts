import type { QuestionView } from "@quorate/api";
import { describeQuestion, describeStep, dissentersOf, nextStepOf } from "@quorate/api/internal";
import { formatValue, parseQuestionName, QUESTION_STATES } from "@quorate/core";
import { nodeClientFrom } from "../../shell/clients.ts";
import { choice, command, flag, flagOr, group } from "../../shell/command.ts";
import { COMMAND } from "../../shell/command-name.ts";
import { NODE, parsedBy, wholeNumber } from "../../shell/options.ts";
import { table } from "../../shell/table.ts";
import type { Style } from "../../shell/terminal.ts";
import { readPatiently } from "../voting/look-up.ts";
import { confirm, withdraw } from "./change.ts";
import { paintState, valueLines } from "./render.ts";

const HEADINGS = ["QUESTION", "STATE", "OWN VALUE", "RESULT"];

const list = command({
  about: "list the questions that this trustee has asked, in the order of their names",
  inputs: {
    state: choice("--state <state>", "only questions in this state", QUESTION_STATES),
    after: flag("--after <name>", "continue after this question", parsedBy(parseQuestionName)),
    limit: flagOr(100, "-l, --limit <count>", "maximum number of questions", wholeNumber(1, 1_000)),
    node: NODE,
  },
  examples: [
    "quorate questions list --state waiting",
    "quorate questions list --state disputed --json | jq -r '.questions[].name'",
  ],
  run: async ({ state, after, limit, node }, out) => {
    const client = nodeClientFrom(node);
    const query = { state: state && [state], after, limit };
    const page = await readPatiently(() => client.questions(query));
    const { questions } = page;
    const text =
      questions.length === 0
        ? `no question is ${state ?? "asked"}`
        : renderList(questions, out.dataStyle);
    out.answer(page, text);
    if (page.next !== null) out.note(`for more, add: --after ${page.next}`);
  },
});

/** A table, in which a question that needs an explanation has it below its row. */
function renderList(questions: readonly QuestionView[], style: Style): string {
  const rows = questions.map(({ name, state, value, result, lost }) => [
    name,
    paintState(state, style),
    formatValue(value),
    result === null ? (lost ?? "-") : formatValue(result.value),
  ]);
  const [headings, ...lines] = table(HEADINGS, rows, style.dim).split("\n");
  const explained = questions.flatMap((question, at) => [
    lines[at],
    ...explanationOf(question).map((line) => `  ${line}`),
  ]);
  return [headings, ...explained].join("\n");
}

function explanationOf(question: QuestionView): readonly string[] {
  const values = dissentersOf(question).length > 0 ? valueLines(question) : [];
  if (question.state === "answered") return values;
  return [
    `${describeQuestion(question)}. ${describeStep(nextStepOf(question, COMMAND))}`,
    ...values,
  ];
}

export const COMMANDS = { questions: group({ list, confirm, withdraw }) };
