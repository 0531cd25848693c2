import { API_LIMITS } from "../../fields.ts";
import type { QuestionView } from "../../questions/question.ts";
import { ApiError } from "../request.ts";
import { sleep } from "../retry.ts";
import { type GiveBatch, giveOnce } from "./given-value.ts";
import { isWaiting } from "./question-error.ts";
import { readNamed, readOne, type Server } from "./reads.ts";
import type { OpenCall, Round } from "./shared-calls.ts";

const BATCH_MAX = API_LIMITS.votesPerFrameMax;
/** How long a round waits for the oldest question, in ms. The others are read that often. */
const WAIT_MS = 2_000;
/** The pause between two rounds of waiting, in ms. A node that is stopping ends each wait early. */
const PAUSE_MS = 250;

/** Gives the oldest values in one batch. A call ends once the node has stored or refused its value. */
export const givingRound =
  (giveBatch: GiveBatch): Round =>
  async (calls, signal) => {
    const batch: OpenCall[] = [];
    for (const call of calls) if (batch.push(call) === BATCH_MAX) break;
    await giveAll(batch, giveBatch, signal, (call, question) => call.resolve(question));
  };

/**
 * Reads the questions whose values the node has stored. A call ends once its question no longer waits.
 *
 * Giving a value again would resume a question that an operator has withdrawn. So it is done only
 * for one that the node has lost.
 */
export const waitingRound =
  (server: Server, giveBatch: GiveBatch): Round =>
  async (open, signal) => {
    const calls = [...open];
    const [oldest = "", ...others] = calls.map(({ given }) => given.name);
    const first = await readOne(server, oldest, { waitMs: WAIT_MS, signal });
    const read = await readNamed(server, others, { signal });
    if (first !== null) read.set(oldest, first);
    const unread: OpenCall[] = [];
    for (const call of calls.filter((one) => open.has(one))) {
      const question = read.get(call.given.name);
      if (question === undefined) unread.push(call);
      else endUnlessWaiting(call, question);
    }
    await giveAll(unread, giveBatch, signal, endUnlessWaiting);
    await sleep(PAUSE_MS, signal);
  };

function endUnlessWaiting(call: OpenCall, question: QuestionView): void {
  if (!isWaiting(question)) return call.resolve(question);
  try {
    call.options.onStatus?.(question);
  } catch (error) {
    call.reject(error);
  }
}

/** @throws ApiError if a request fails, or if a value must be given again later */
async function giveAll(
  calls: readonly OpenCall[],
  giveBatch: GiveBatch,
  signal: AbortSignal,
  onStored: (call: OpenCall, question: QuestionView) => void,
): Promise<void> {
  let transient: ApiError | null = null;
  for (let from = 0; from < calls.length; from += BATCH_MAX) {
    const answers = await giveOnce(calls.slice(from, from + BATCH_MAX), giveBatch, signal);
    for (const [call, answer] of answers) {
      if (!(answer instanceof ApiError)) onStored(call, answer);
      else if (answer.retryable) transient = answer;
      else call.reject(answer);
    }
  }
  if (transient !== null) throw transient;
}
