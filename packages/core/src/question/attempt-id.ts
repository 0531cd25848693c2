import { parseQuestionName, parseTxId, type QuestionName, type TxId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { unwrap } from "../result.ts";

/** One of the ids `NAME:1` to `NAME:64`. */
export interface Attempt {
  readonly name: QuestionName;
  readonly attempt: number;
}

const ATTEMPT_NUMBER = /^[1-9][0-9]?$/;

export function attemptId(name: QuestionName, attempt: number): TxId {
  return unwrap(parseTxId(`${name}:${attempt}`));
}

export function attemptIds(name: QuestionName): readonly TxId[] {
  return Array.from({ length: LIMITS.questionAttemptsMax }, (_, i) => attemptId(name, i + 1));
}

/**
 * Reads an id as an attempt, or returns null if it has another form. The form alone does not make
 * it one: the name is a question only if this node's backend has asked it.
 */
export function attemptOf(txId: TxId): Attempt | null {
  const colon = txId.lastIndexOf(":");
  if (colon === -1) return null;
  const digits = txId.slice(colon + 1);
  if (!ATTEMPT_NUMBER.test(digits) || Number(digits) > LIMITS.questionAttemptsMax) return null;
  const name = parseQuestionName(txId.slice(0, colon));
  return name.ok ? { name: name.value, attempt: Number(digits) } : null;
}
