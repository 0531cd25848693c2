// Reads a backend's value for a question, so that a bad one gets the same error alone and in a batch.

import { type Refusal, refuse } from "@quorate/api";
import {
  isRecord,
  LIMITS,
  parseQuestionName,
  parseValueInput,
  type QuestionName,
  type QuestionRequest,
  type ValueBits,
} from "@quorate/core";

export function readName(input: unknown): QuestionName | Refusal {
  const name = parseQuestionName(input);
  return name.ok ? name.value : refuse("NAME_INVALID", { why: name.error.message });
}

export function readRequest(
  given: unknown,
  body: unknown,
  bits: ValueBits,
): QuestionRequest | Refusal {
  const name = readName(given);
  if (typeof name !== "string") return name;
  const { value: input, attempt, ...others } = isRecord(body) ? body : {};
  const value = parseValueInput(input, bits);
  if (!value.ok) return refuse("VALUE_INVALID", { why: value.error.message });
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    const why = `the question has the unknown field ${JSON.stringify(unknown)}, which would be neither signed nor stored`;
    return refuse("BODY_INVALID", { why });
  }
  if (attempt === undefined || isAttempt(attempt)) return { name, value: value.value, attempt };
  const why = `attempt must be a whole number from 1 to ${LIMITS.questionAttemptsMax}`;
  return refuse("BODY_INVALID", { why });
}

export function readBatchEntry(entry: unknown, bits: ValueBits): QuestionRequest | Refusal {
  const { name, ...body } = isRecord(entry) ? entry : {};
  return readRequest(name, body, bits);
}

/** The name in an entry of a batch, or null if it has no valid one. */
export function nameIn(entry: unknown): QuestionName | null {
  const name = parseQuestionName(isRecord(entry) ? entry["name"] : undefined);
  return name.ok ? name.value : null;
}

const isAttempt = (input: unknown): input is number =>
  Number.isInteger(input) && Number(input) >= 1 && Number(input) <= LIMITS.questionAttemptsMax;
