import {
  checkRequest,
  NODE_API,
  openApiDocument,
  Refusal,
  REMEDIES,
  SUBMITTER_API,
} from "@quorate/api";
import { DIAGNOSED_REMEDIES, valueInFull } from "@quorate/api/internal";
import {
  formatValue,
  LIMITS,
  parseNodeId,
  parsePeerId,
  parseQuestionName,
  parseTxId,
  parseValueInput,
  QUESTION_STATES,
  REFUSAL_REASONS,
  SLOT_MOVES,
  SUBMISSION_MOVES,
  TX_STATUSES,
  VIOLATION_TYPES,
  WAIT_KINDS,
} from "@quorate/core";
import { CHECK_ALERTS, CHECK_REMEDIES, DIAGNOSES } from "@quorate/core/ports";
import { expect, it } from "vitest";

// @quorate/api is installed without core, so it repeats some of core's words.
const node = NODE_API.routes;
const submitter = SUBMITTER_API.routes;

it("the API has core's states and reasons", () => {
  const { state, slots } = submitter.submission.answer.shape;
  expect(state.options).toEqual(Object.keys(SUBMISSION_MOVES));
  expect(slots.element.shape.state.options).toEqual(Object.keys(SLOT_MOVES));
  expect(node.transaction.answer.shape.status.options).toEqual(TX_STATUSES);
  expect(node.question.answer.shape.state.options).toEqual(QUESTION_STATES);
  const wait = node.question.answer.shape.waitsFor.unwrap().unwrap();
  expect(wait.shape.kind.options).toEqual(WAIT_KINDS);
  expect(node.evidenceOf.params.shape.type.options).toEqual(VIOLATION_TYPES);
  expect(node.receipts.query.shape.reason.unwrap().options).toEqual(REFUSAL_REASONS);
});

it("the API has a remedy for each diagnosis of the adapters", () => {
  expect(Object.keys(DIAGNOSED_REMEDIES)).toEqual(expect.arrayContaining([...DIAGNOSES]));
});

it("the API has each alert and remedy that a check may declare", () => {
  expect(Object.keys(REMEDIES)).toEqual(expect.arrayContaining([...CHECK_ALERTS]));
  expect(Object.keys(DIAGNOSED_REMEDIES)).toEqual(expect.arrayContaining([...CHECK_REMEDIES]));
});

it("the API has core's bounds", () => {
  const { operator, reason } = submitter.freeze.body.shape;
  expect([operator.maxLength, reason.maxLength]).toEqual([
    LIMITS.operatorCharsMax,
    LIMITS.reasonCharsMax,
  ]);
  expect(node.question.answer.shape.attempt.maxValue).toBe(LIMITS.questionAttemptsMax);
  const takes = (length: number) =>
    node.voteBatch.body.safeParse({ votes: Array.from({ length }, () => ({})) }).success;
  const max = LIMITS.votesPerFrameMax;
  expect([0, 1, max, max + 1].map(takes)).toEqual([false, true, true, false]);
});

it("the API takes the ids that core takes", () => {
  const characters = Array.from({ length: 256 }, (_, code) => String.fromCharCode(code));
  const names = [
    ...characters.flatMap((c) => [c, `a${c}`, `a${c}a`, `12D3KooW${c.repeat(44)}`]),
    ...Array.from({ length: 200 }, (_, n) => ["a".repeat(n), `12D3KooW${"a".repeat(n)}`]).flat(),
  ];
  const takes = (query: object): boolean =>
    !(checkRequest(node.receipts, { params: {}, query, body: undefined }) instanceof Refusal);
  expect(names.filter((tx) => takes({ tx }))).toEqual(names.filter((tx) => parseTxId(tx).ok));
  expect(names.filter((name) => node.question.answer.shape.name.safeParse(name).success)).toEqual(
    names.filter((name) => parseQuestionName(name).ok),
  );
  expect(names.filter((name) => takes({ node: name }))).toEqual(
    names.filter((name) => parseNodeId(name).ok || parsePeerId(name).ok),
  );
});

/** The pattern that the OpenAPI document gives for a field of a body. */
function patternOf(api: typeof NODE_API | typeof SUBMITTER_API, path: string, field: string) {
  const { content } = Object(openApiDocument(api, "0")).paths[path].post.requestBody;
  return new RegExp(content["application/json"].schema.properties[field].pattern, "u");
}

it("the document allows the values that core takes", () => {
  const steps = Array.from(
    { length: 200 },
    (_, n) => BigInt(n % 10) * 10n ** BigInt(Math.floor(n / 10)),
  );
  const near = steps.flatMap((step) => [step, LIMITS.valueMax - step, LIMITS.valueMax + step]);
  const texts = [...near.map(String), "", "00", "007", "+7", " 7", "7\n", "1e3", "7.0"];
  texts.push(
    `${LIMITS.wideValueMax}`,
    "1".repeat(79),
    "0x",
    "0xaF",
    "0xg",
    `0x${"f".repeat(64)}`,
    `0x${"f".repeat(65)}`,
  );
  const pattern = patternOf(NODE_API, "/v1/votes", "value");
  expect(texts.filter((text) => pattern.test(text))).toEqual(
    texts.filter((text) => parseValueInput(text, 256).ok),
  );
});

it("the document allows the reasons that the submitter takes", () => {
  const pattern = patternOf(SUBMITTER_API, "/v1/sender/freeze", "reason");
  for (const reason of ["why", " why ", "", " ", "a\nb", "a\u0000"]) {
    const isTaken = submitter.freeze.body.safeParse({ reason, operator: "ada" }).success;
    expect([pattern.test(reason), isTaken], reason).toEqual(Array(2).fill(reason.includes("why")));
  }
});

it("the API formats a value as core does", () => {
  const values = [0n, 25n * 10n ** 18n, 2n ** 128n - 1n, 2n ** 128n, 2n ** 256n - 1n];
  expect(values.map((value) => valueInFull(`${value}`))).toEqual(values.map(formatValue));
});
