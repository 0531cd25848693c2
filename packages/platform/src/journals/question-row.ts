// The stored form of a question. The order of each list is a stored format.

import { crc32 } from "node:zlib";
import {
  type AttemptRecord,
  type NodeId,
  parseNodeId,
  parseQuestionName,
  parseWideValue,
  type Question,
  type QuestionState,
  unwrap,
} from "@quorate/core";
import { corruption } from "../sqlite/file-error.ts";

/** The column `state`. */
export const STATE_CODES: Readonly<Record<QuestionState, number>> = {
  waiting: 0,
  disputed: 1,
  answered: 2,
  overruled: 3,
  withdrawn: 4,
  expired: 5,
  exhausted: 6,
};

/**
 * A name, JSON, and the checksum of both. SQLite has no checksums, and a damaged value would become
 * a signed vote.
 */
export type SealedRow = readonly [name: string, body: string, crc: number];

type RecordBody = readonly [attempt: number, value: string];

type QuestionBody = readonly [
  value: string,
  valueAttempt: number,
  attempt: number,
  verdict: readonly [voters: readonly string[], dissenters: readonly string[]] | null,
  earlierVoters: readonly string[],
  reachedAtMs: number,
  tries: number,
  dispute: Question["dispute"],
  stopped: Question["stopped"],
  result: RecordBody | null,
  secondRecord: RecordBody | null,
  askedAtMs: number,
  expiresAtMs: number,
  changedAtMs: number,
];

function seal(name: string, content: QuestionBody | RecordBody): SealedRow {
  const body = JSON.stringify(content);
  return [name, body, crc32(`${name} ${body}`)];
}

function unseal<Body>([name, body, crc]: SealedRow): Body {
  if (crc32(`${name} ${body}`) !== crc) throw corruption("a question is damaged");
  return JSON.parse(body) as Body;
}

const recordBody = ({ attempt, value }: AttemptRecord): RecordBody => [attempt, value.toString()];
const recordIn = ([attempt, value]: RecordBody): AttemptRecord => ({
  attempt,
  value: unwrap(parseWideValue(value)),
});
const nodeIdsIn = (names: readonly string[]): NodeId[] =>
  names.map((name) => unwrap(parseNodeId(name)));

export const recordRow = (name: string, record: AttemptRecord): SealedRow =>
  seal(name, recordBody(record));

export const recordOf = (row: SealedRow): AttemptRecord => recordIn(unseal<RecordBody>(row));

export function questionRow(question: Question): SealedRow {
  const { verdict, result, secondRecord } = question;
  return seal(question.name, [
    question.value.toString(),
    question.valueAttempt,
    question.attempt,
    verdict && [verdict.voters, verdict.dissenters],
    question.earlierVoters,
    question.reachedAtMs,
    question.tries,
    question.dispute,
    question.stopped,
    result && recordBody(result),
    secondRecord && recordBody(secondRecord),
    question.askedAtMs,
    question.expiresAtMs,
    question.changedAtMs,
  ]);
}

export function questionOf(row: SealedRow): Question {
  const [
    value,
    valueAttempt,
    attempt,
    verdict,
    earlierVoters,
    reachedAtMs,
    tries,
    dispute,
    stopped,
    result,
    secondRecord,
    askedAtMs,
    expiresAtMs,
    changedAtMs,
  ] = unseal<QuestionBody>(row);
  return {
    name: unwrap(parseQuestionName(row[0])),
    value: unwrap(parseWideValue(value)),
    valueAttempt,
    attempt,
    verdict: verdict && { voters: nodeIdsIn(verdict[0]), dissenters: nodeIdsIn(verdict[1]) },
    earlierVoters: nodeIdsIn(earlierVoters),
    reachedAtMs,
    tries,
    dispute,
    stopped,
    result: result && recordIn(result),
    secondRecord: secondRecord && recordIn(secondRecord),
    askedAtMs,
    expiresAtMs,
    changedAtMs,
  };
}
