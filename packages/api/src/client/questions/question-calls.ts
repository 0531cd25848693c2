import type { QuestionView } from "../../questions/question.ts";
import { QUESTION_ROUTES as routes } from "../../questions/question-routes.ts";
import type { CallOptions, Query } from "../request.ts";
import type { RetryOptions } from "../retry.ts";
import {
  checkBatchAnswered,
  checkGiven,
  checkName,
  type GiveBatch,
  type GivenBatch,
  type GivenValue,
  refuseAttempt,
} from "./given-value.ts";
import { type AnsweredQuestion, isWaiting, requireResult } from "./question-error.ts";
import { type ReadOptions, readNamed, readOne, type Server } from "./reads.ts";
import { givingRound, waitingRound } from "./rounds.ts";
import { SharedCalls } from "./shared-calls.ts";

export interface GiveOptions extends RetryOptions, Pick<GivenValue, "replaces"> {}

export interface AskOptions extends GiveOptions {
  /** Called with the question once the node has stored the value, and every few seconds while it waits. */
  readonly onStatus?: (question: QuestionView) => void;
}

export interface BatchOptions extends CallOptions {
  /** The node stores and sends nothing, and answers as it would answer the request. */
  readonly dryRun?: boolean | undefined;
}

/** The calls of a node's client that concern questions. */
export function questionCalls(server: Server) {
  const giveBatch = async (
    values: readonly GivenValue[],
    { dryRun, signal }: BatchOptions = {},
  ): Promise<GivenBatch> => {
    const body = { questions: values, ...(dryRun === true && { dryRun }) };
    const answer = await server.ask(routes.askBatch, { signal, body });
    checkBatchAnswered(
      values.map(({ name }) => name),
      answer,
      server.url,
    );
    return answer;
  };
  const forNames =
    (route: typeof routes.confirmBatch | typeof routes.withdrawBatch) =>
    async (names: readonly string[], options?: CallOptions): Promise<GivenBatch> => {
      const answer = await server.ask(route, { ...options, body: { names } });
      checkBatchAnswered(names, answer, server.url);
      return answer;
    };
  const send: GiveBatch = (values, signal) => giveBatch(values, { signal });
  const giving = new SharedCalls(givingRound(send));
  const waiting = new SharedCalls(waitingRound(server, send));
  const give = async (
    name: string,
    value: string,
    options: GiveOptions = {},
  ): Promise<QuestionView> => {
    const given = { name, value, replaces: options.replaces };
    checkGiven(given);
    refuseAttempt(name, options);
    return await giving.add({ given, options });
  };
  return {
    /**
     * Gives this trustee's value for a question, and resolves once that value is the final result.
     * It goes on through a dispute, unless t other trustees agree on another value. Then it rejects
     * with a QuestionError, as it does if the question is overruled, withdrawn, expired or exhausted,
     * or if the chain has lost its result. Idempotent, so a program that restarts just calls it again.
     * To correct a value, pass the old one as `replaces`.
     *
     * Once the node has stored the value, the call outlasts any outage, unless `retryMs` is given.
     * The signal ends only the call: the node goes on voting. Any number of calls may run at once.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const { result } = await node.ask("invoice-17", "42");
     * console.log(`the result is ${result.value}`);
     * ```
     */
    ask: async (
      name: string,
      value: string,
      options: AskOptions = {},
    ): Promise<AnsweredQuestion> => {
      const stored = await give(name, value, options);
      if (!isWaiting(stored)) return requireResult(stored, value);
      options.onStatus?.(stored);
      const given = { name, value, replaces: options.replaces };
      const retryMs = options.retryMs ?? Number.POSITIVE_INFINITY;
      return requireResult(await waiting.add({ given, options: { ...options, retryMs } }), value);
    },
    /**
     * Gives this trustee's value for a question, and resolves once the node has it on disk. It
     * retries for `retryMs`, and does not wait for the result. Idempotent. Calls that run at once
     * share batches.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const { state, waitsFor } = await node.give("invoice-17", "42");
     * console.log(state, waitsFor);
     * ```
     */
    give,
    /** Gives up to 256 values in one request, without retries. Each has its own result, in order. */
    giveBatch,
    /** A question's current state, or null if this node has not been asked it. */
    question: async (name: string, options?: ReadOptions): Promise<QuestionView | null> => {
      checkName(name);
      return await readOne(server, name, options);
    },
    /** The current states of any number of questions. The map lacks those that were not asked here. */
    readBatch: async (
      names: readonly string[],
      options?: CallOptions,
    ): Promise<Map<string, QuestionView>> => {
      names.forEach(checkName);
      return await readNamed(server, names, options);
    },
    /** A page of this trustee's questions, in the order of their names. */
    questions: (query: Query<typeof routes.questions> = {}, options?: CallOptions) =>
      server.ask(routes.questions, { ...options, query }),
    /**
     * Confirms this trustee's value against the present dissenters, who then no longer keep this node
     * from voting. So t confirmations overrule them. Call it only after checking the value: a program
     * that confirms every dispute switches that protection off. Idempotent.
     */
    confirm: async (name: string, options?: CallOptions): Promise<QuestionView> => {
      checkName(name);
      return await server.ask(routes.confirm, { ...options, params: { name } });
    },
    /** Confirms up to 256 values in one request. Each has its own result, in order. */
    confirmBatch: forNames(routes.confirmBatch),
    /**
     * Takes this trustee's value back, and stops its further votes. The question can still get a
     * result, and giving its value again resumes it. Idempotent.
     */
    withdraw: async (name: string, options?: CallOptions): Promise<QuestionView> => {
      checkName(name);
      return await server.ask(routes.withdraw, { ...options, params: { name } });
    },
    /** Withdraws up to 256 questions in one request. Each has its own result, in order. */
    withdrawBatch: forNames(routes.withdrawBatch),
    /** A page of the questions and ids that await this trustee, without the others' values. */
    pending: (query: Query<typeof routes.pending> = {}, options?: CallOptions) =>
      server.ask(routes.pending, { ...options, query }),
  };
}
