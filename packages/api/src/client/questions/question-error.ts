import type { QuestionView } from "../../questions/question.ts";
import { describeQuestion, describeStep, nextStepOf } from "../../questions/question-words.ts";
import { valueInFull } from "../../questions/value-text.ts";
import { ApiError } from "../request.ts";

/** A question whose result is the value that was given. */
export type AnsweredQuestion = QuestionView & {
  readonly result: NonNullable<QuestionView["result"]>;
};

/**
 * A question has stopped waiting, and this call's value is not its result. The `code` is DISPUTED if
 * t other trustees agree on another value. Otherwise it is OVERRULED, WITHDRAWN, EXPIRED,
 * EXHAUSTED, or LOST if the chain has lost the result.
 * @example
 * ```ts
 * import { createNodeClient, QuestionError } from "quorate/client";
 *
 * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
 * try {
 *   await node.ask("invoice-17", "42");
 * } catch (error) {
 *   if (!(error instanceof QuestionError && error.code === "DISPUTED")) throw error;
 *   console.error("check the value, because the others differ:", error.question.trustees);
 * }
 * ```
 */
export class QuestionError extends ApiError {
  readonly question: QuestionView;
  constructor(code: string, message: string, question: QuestionView) {
    super(code, message, { retryable: false });
    this.question = question;
  }
}

/**
 * Whether a call should go on waiting. A dispute can end without this trustee, unless t others agree
 * on another value. At a node of 0.7.0, which omits `waitsFor`, it can't.
 */
export function isWaiting({ state, lost, waitsFor }: QuestionView): boolean {
  if (state === "disputed") return waitsFor !== undefined && waitsFor?.kind !== "correction";
  return state === "waiting" && lost !== "missing";
}

/**
 * Compares with the caller's own value, and not with the state, because another caller may have
 * corrected the node's value.
 * @throws QuestionError unless `value` is the question's result
 */
export function requireResult(question: QuestionView, value: string): AnsweredQuestion {
  const { name, state, result, lost } = question;
  if (lost !== undefined) {
    const next =
      lost === "dropped"
        ? "An operator has given it up, so settle it by hand"
        : "Repeat the call once an operator has had it delivered again, and do not use a new name";
    throw new QuestionError("LOST", `the chain has lost the result of ${name}. ${next}`, question);
  }
  if (result === null) {
    const message = `${name} is ${state}: ${describeQuestion(question)}. ${describeStep(nextStepOf(question))}`;
    throw new QuestionError(state.toUpperCase(), message, question);
  }
  if (BigInt(result.value) === BigInt(value)) return { ...question, result };
  const message = `${name} has the result ${valueInFull(result.value)}, and not the given value ${valueInFull(value)}. Do not act on that value, and find out why they differ`;
  throw new QuestionError("OVERRULED", message, question);
}
