// The stored form of a question. The order of each list is a stored format.
//
// A body begins with the 14 elements of release 0.7.0, which must run on the file after a rollback.
// That release ignores the 15th element, and drops it from each row that it rewrites.

import { crc32 } from "node:zlib";
import {
  type AttemptRecord,
  type Dissent,
  LIMITS,
  type NodeId,
  parseNodeId,
  parseQuestionName,
  parseWideValue,
  type Question,
  type QuestionState,
  unwrap,
  type Value,
} from "@quorate/core";
import type { TrusteeNotes } from "@quorate/core/ports";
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

type DissentBody = readonly [
  nodeId: string,
  value: string | null,
  isPreVote: boolean,
  holds: boolean,
];

type PreVoteBody = readonly [
  correctedOn: number,
  isReady: boolean,
  earlyVote: string | null,
  pausedAtMs: number | null,
  returned: readonly string[],
  dissent: readonly DissentBody[],
  confirmed: readonly string[],
  outliers: readonly string[],
  isOldDispute: boolean,
];

type QuestionBody = readonly [
  value: string,
  valueAttempt: number,
  attempt: number,
  verdict: readonly [voters: readonly string[], dissenters: readonly string[]] | null,
  earlierVoters: readonly string[],
  reachedAtMs: number,
  tries: number,
  dispute: "dissent" | "unknown" | null,
  stopped: Question["stopped"],
  result: RecordBody | null,
  secondRecord: RecordBody | null,
  askedAtMs: number,
  expiresAtMs: number,
  changedAtMs: number,
  preVotes?: PreVoteBody,
];

type NotesBody = readonly [
  outliers: readonly (readonly [
    nodeId: string,
    name: string,
    sinceMs: number,
    hasAgreed: boolean,
  ])[],
  onOldRelease: readonly string[],
];

/**
 * A `valueAttempt` beyond every attempt. Release 0.7.0 casts no vote before that attempt, not even
 * its automatic dissent, until its operator gives a value with `--attempt`. A disputed question
 * stores this plus `correctedOn`, which so outlasts a rewrite by that release.
 */
const NEVER = 100;

/** A node keeps 100,000 questions in memory, and most of their lists are empty. */
const NONE: readonly never[] = Object.freeze([]);

function seal(name: string, content: QuestionBody | RecordBody | NotesBody): SealedRow {
  const body = JSON.stringify(content);
  return [name, body, crc32(`${name} ${body}`)];
}

function unseal<Body>([name, body, crc]: SealedRow): Body {
  if (crc32(`${name} ${body}`) !== crc) throw corruption("a question is damaged");
  return JSON.parse(body) as Body;
}

const listOf = <T, U>(items: readonly T[], read: (item: T) => U): readonly U[] =>
  items.length === 0 ? NONE : items.map(read);
const valueIn = (text: string): Value => unwrap(parseWideValue(text));
const nodeIdIn = (text: string): NodeId => unwrap(parseNodeId(text));

const recordBody = ({ attempt, value }: AttemptRecord): RecordBody => [attempt, value.toString()];
const recordIn = ([attempt, value]: RecordBody): AttemptRecord => ({
  attempt,
  value: valueIn(value),
});

const dissentBody = ({ nodeId, value, isPreVote, holds }: Dissent): DissentBody => [
  nodeId,
  value?.toString() ?? null,
  isPreVote,
  holds,
];
const dissentIn = ([nodeId, value, isPreVote, holds]: DissentBody): Dissent => ({
  nodeId: nodeIdIn(nodeId),
  value: value === null ? null : valueIn(value),
  isPreVote,
  holds,
});

export const recordRow = (name: string, record: AttemptRecord): SealedRow =>
  seal(name, recordBody(record));

export const recordOf = (row: SealedRow): AttemptRecord => recordIn(unseal<RecordBody>(row));

export function notesRow({ outliers, onOldRelease }: TrusteeNotes): SealedRow {
  return seal("notes", [
    outliers.map(({ nodeId, name, sinceMs, hasAgreed }) => [nodeId, name, sinceMs, hasAgreed]),
    onOldRelease,
  ]);
}

export function notesOf(row: SealedRow): TrusteeNotes {
  const [outliers, onOldRelease] = unseal<NotesBody>(row);
  return {
    outliers: outliers.map(([nodeId, name, sinceMs, hasAgreed]) => ({
      nodeId: nodeIdIn(nodeId),
      name: unwrap(parseQuestionName(name)),
      sinceMs,
      hasAgreed,
    })),
    onOldRelease: onOldRelease.map(nodeIdIn),
  };
}

export function questionRow(question: Question): SealedRow {
  const { attempt, correctedOn, dissent, isOldDispute, result, secondRecord } = question;
  // Release 0.7.0 would vote at once, so any known dissent stops it, also one that holds nothing.
  const isDisputed = result === null && (dissent.length > 0 || isOldDispute);
  return seal(question.name, [
    question.value.toString(),
    isDisputed ? NEVER + correctedOn : valueAttemptOf(question),
    attempt,
    null,
    question.earlierVoters,
    question.pausedAtMs ?? question.askedAtMs,
    attempt - 1,
    isDisputed ? "dissent" : null,
    question.stopped,
    result && recordBody(result),
    secondRecord && recordBody(secondRecord),
    question.askedAtMs,
    question.expiresAtMs,
    question.changedAtMs,
    [
      correctedOn,
      question.isReady,
      question.earlyVote?.toString() ?? null,
      question.pausedAtMs,
      question.returned,
      dissent.map(dissentBody),
      question.confirmed,
      question.outliers,
      isOldDispute,
    ],
  ]);
}

/** The first attempt on which release 0.7.0 may vote for the value. */
function valueAttemptOf({ value, earlyVote, attempt, correctedOn }: Question): number {
  const hasVotedOtherwise = earlyVote !== null && earlyVote !== value;
  return hasVotedOtherwise ? attempt + 1 : Math.max(1, correctedOn);
}

export function questionOf(row: SealedRow): Question {
  const body = unseal<QuestionBody>(row);
  const [
    value,
    _valueAttempt,
    attempt,
    _verdict,
    earlierVoters,
    _reachedAtMs,
    _tries,
    dispute,
    stopped,
    result,
    secondRecord,
    askedAtMs,
    expiresAtMs,
    changedAtMs,
    preVotes,
  ] = body;
  const [
    correctedOn,
    isReady,
    earlyVote,
    pausedAtMs,
    returned,
    dissent,
    confirmed,
    outliers,
    isOldDispute,
  ] = preVotes ?? migrated(body);
  const wereVotesEqual = preVotes !== undefined || dispute === null;
  return {
    name: unwrap(parseQuestionName(row[0])),
    value: valueIn(value),
    correctedOn,
    attempt,
    isReady,
    earlyVote: earlyVote === null ? null : valueIn(earlyVote),
    earlierVoters: wereVotesEqual ? listOf(earlierVoters, nodeIdIn) : NONE,
    pausedAtMs,
    returned: listOf(returned, nodeIdIn),
    dissent: listOf(dissent, dissentIn),
    confirmed: listOf(confirmed, nodeIdIn),
    outliers: listOf(outliers, nodeIdIn),
    isOldDispute,
    stopped,
    result: result && recordIn(result),
    secondRecord: secondRecord && recordIn(secondRecord),
    askedAtMs,
    expiresAtMs,
    changedAtMs,
  };
}

/** The 15th element for a row that release 0.7.0 wrote. */
function migrated(body: QuestionBody): PreVoteBody {
  const [, valueAttempt, attempt, verdict, , reachedAtMs, , dispute, , result] = body;
  // That release calls a question disputed only once the abort is final.
  const hasDissenters = verdict !== null && verdict[1].length > 0 && attempt >= valueAttempt;
  const isOldDispute = result === null && (dispute !== null || hasDissenters);
  const pausedAtMs = attempt > 1 ? reachedAtMs : null;
  return [correctionIn(valueAttempt), false, null, pausedAtMs, [], [], [], [], isOldDispute];
}

function correctionIn(valueAttempt: number): number {
  if (valueAttempt >= NEVER) return valueAttempt - NEVER;
  return valueAttempt > 1 ? Math.min(valueAttempt, LIMITS.questionAttemptsMax) : 0;
}
