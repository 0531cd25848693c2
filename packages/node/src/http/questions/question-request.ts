// Reads a backend's value for a question, so that a bad one gets the same error alone and in a batch.

import { type Refusal, refuse } from "@quorate/api";
import {
  isRecord,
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
  const { value: input, replaces, attempt, ...others } = isRecord(body) ? body : {};
  if (attempt !== undefined) return refuse("ATTEMPT_INVALID", { name });
  const value = parseValueInput(input, bits);
  if (!value.ok) return refuse("VALUE_INVALID", { why: value.error.message });
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    const why = `the question has the unknown field ${JSON.stringify(unknown)}, which would be neither signed nor stored`;
    return refuse("BODY_INVALID", { why });
  }
  if (replaces === undefined) return { name, value: value.value };
  const old = parseValueInput(replaces, bits);
  if (!old.ok) return refuse("VALUE_INVALID", { why: `replaces: ${old.error.message}` });
  return { name, value: value.value, replaces: old.value };
}

export function readBatchEntry(entry: unknown, bits: ValueBits): QuestionRequest | Refusal {
  const { name, ...body } = isRecord(entry) ? entry : {};
  return readRequest(name, body, bits);
}

/** The name in an entry of a batch, which may be invalid. */
export function nameIn(entry: unknown): unknown {
  return isRecord(entry) ? entry["name"] : undefined;
}
