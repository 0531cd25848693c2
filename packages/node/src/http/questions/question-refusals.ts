import { Refusal, refuse } from "@quorate/api";
import {
  AssertionError,
  assertNever,
  formatValue,
  LIMITS,
  messageOf,
  type QuestionName,
  type QuestionRequest,
} from "@quorate/core";
import type { Asked, NameUse } from "@quorate/engine";

/** The service of questions throws while the node starts or stops, and if its file fails. */
export function unavailable(error: unknown): Refusal {
  if (error instanceof AssertionError) throw error;
  return refuse("QUESTIONS_UNAVAILABLE", { why: messageOf(error) });
}

export function refusalOfValue(
  { name, value }: QuestionRequest,
  asked: Exclude<Asked, { kind: "ASKED" }>,
): Refusal {
  switch (asked.kind) {
    case "VALUE_GIVEN": {
      const values = { value: formatValue(asked.value), wanted: formatValue(value) };
      const { status, body } = refuse(asked.kind, { name, ...values });
      return new Refusal(status, { error: { ...body.error, given: asked.value.toString() } });
    }
    case "NAME_USED":
      return refuse(asked.kind, { why: describeUse(name, asked.use) });
    case "NAME_UNCHECKED":
      return refuse(asked.kind, { why: describeUnchecked(name, asked) });
    case "QUESTIONS_FULL":
      return refuse(asked.kind, { name, max: asked.openMax });
    default:
      return assertNever(asked);
  }
}

function describeUse(name: QuestionName, use: NameUse): string {
  switch (use.as) {
    case "recordedId":
      return `${name} is a plain id that has been used, and a question could give it a second result: nothing was stored. Read its outcome with "quorate tx ${name}", and use another name only for other work`;
    case "votedId":
      return `this trustee has voted on ${name} as a plain id, and a question could give it a second result: nothing was stored. Follow that id with "quorate tx ${name}", and use another name only once its abort is final`;
    case "attempt":
      return `${name} is the id of an attempt of the question ${use.name}, so a reader could take one result for the other: nothing was stored. Give the value to ${use.name}, or for other work use a name that does not end in :1 to :${LIMITS.questionAttemptsMax}`;
    case "prefix":
      return `the plain id ${use.txId} has a record or this trustee's vote, and every reader would take its result for that of ${name}: nothing was stored. Agree on another name with the other trustees`;
    default:
      return assertNever(use);
  }
}

function describeUnchecked(
  name: QuestionName,
  { txId, cause }: Extract<Asked, { kind: "NAME_UNCHECKED" }>,
): string {
  const advice = {
    unreadable: 'The tally can\'t be read. Try again later, or see "quorate status"',
    behind: 'The tally is not current. Try again later, or see "quorate status"',
    unknown:
      "The tally does not know that id, as after a restore, and its record has another value. Check this trustee's value: one that equals the record is accepted",
  };
  return `the node can't tell whether ${txId} is an attempt of ${name}, or a plain id whose result would be taken for the question's: nothing was stored. ${advice[cause]}`;
}
