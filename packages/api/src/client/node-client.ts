import { type Json, WAIT_MS_MAX } from "../fields.ts";
import type { FeedMessage, TransactionView } from "../node-answers.ts";
import { NODE_API } from "../node-api.ts";
import type { fundsReport, watchReport } from "../bridge/observed-guards.ts";
import type { routesReport } from "../bridge/observed-routes.ts";
import { type Ballot, type BatchAnswer, checkAnswered, refuseBigints } from "./ballots.ts";
import { documentCalls } from "./documents/document-calls.ts";
import { type EventOptions, readEvents } from "./event-reader.ts";
import { type OutcomeOptions, readOutcomes } from "./outcome-reader.ts";
import type { OutcomeEntry } from "../outcomes.ts";
import { questionCalls } from "./questions/question-calls.ts";
import { type ApiAccess, ApiError, type CallOptions, connect, type Query } from "./request.ts";
import type { RetryOptions } from "./retry.ts";
import type { Answer } from "../route.ts";
import type { BridgeExchange, DepositCheckRequest } from "../bridge/tracked-deposits.ts";
import { VoteQueue } from "./vote-queue.ts";

const { routes } = NODE_API;

/** The request timeout. It exceeds the 10 s that a node may wait for a vote to be recorded. */
const TIMEOUT_MS = 15_000;

/** The client that `createNodeClient` returns. Later releases may add methods to it. */
export type NodeClient = ReturnType<typeof createNodeClient>;

interface WaitOptions extends CallOptions {
  /**
   * Statuses to wait for, for at most `timeoutMs` (capped at a minute). Check the returned status,
   * because the wait may end without one of them.
   */
  readonly until?: readonly TransactionView["status"][];
  readonly timeoutMs?: number;
}

interface ParkOptions {
  /**
   * Asks an overloaded node to queue the vote until it has capacity, instead of refusing it. The
   * vote may then be cast after the call has given up. The default is true for `vote`, and false
   * for `voteBatch`.
   */
  readonly park?: boolean | undefined;
}

/**
 * Creates a client for a node's HTTP API. Every call may reject with an ApiError.
 * @throws TypeError if the URL is invalid, or if the token would cross a network in plain text
 * @example
 * ```ts
 * import { readFileSync } from "node:fs";
 * import { createNodeClient } from "quorate/client";
 *
 * const token = readFileSync("vote.token", "utf8").trim();
 * const node = createNodeClient({ url: "http://127.0.0.1:7701", token });
 * const { clusterId, threshold } = await node.status();
 * console.log(`${clusterId} needs ${threshold} votes for a result`);
 * ```
 */
export function createNodeClient(access: ApiAccess) {
  const server = connect({ ...access, kind: "node", timeoutMs: TIMEOUT_MS });
  const { url, ask, askText } = server;
  const voteBatch = async (
    votes: readonly Ballot[],
    { park, ...options }: CallOptions & ParkOptions = {},
  ): Promise<BatchAnswer> => {
    votes.forEach(refuseBigints);
    const call = { ...options, body: { votes }, prefer: park ? "respond-async" : undefined };
    const { answer, ...timing } = await server.askTimed(routes.voteBatch, call);
    checkAnswered(votes, answer, url);
    return { ...answer, ...timing };
  };
  const parking = new VoteQueue((votes, signal) => voteBatch(votes, { signal, park: true }));
  const refusable = new VoteQueue((votes, signal) => voteBatch(votes, { signal }));
  return {
    url,
    token: access.token,
    ...questionCalls(server),
    ...documentCalls(server),
    /**
     * Casts the node's own vote, and retries until it is recorded or `retryMs` has passed.
     * Idempotent for the same value. Any number of calls may run at once: their votes go out in the
     * order of the calls, in batches, and as fast as the node takes them. A long queue does not
     * time out: for a vote that waits in it, `retryMs` restarts whenever another vote is recorded.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * await node.vote("invoice-17", "42", { onRetry: (error) => console.warn(error.message) });
     * ```
     */
    vote: (
      txId: string,
      value: string,
      { park = true, ...options }: RetryOptions & ParkOptions = {},
    ): Promise<Answer<typeof routes.vote>> =>
      (park ? parking : refusable).cast({ txId, value }, options),
    /**
     * Casts up to 256 votes in one request, without retries. Each has its own result, in order.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const { results } = await node.voteBatch([
     *   { txId: "invoice-17", value: "42" },
     *   { txId: "invoice-18", value: "7" },
     * ]);
     * for (const result of results) {
     *   if ("error" in result) console.error(result.error.code, result.error.message);
     *   else if (result.outcome === "PENDING") console.log(`repeat the vote on ${result.txId}`);
     * }
     * ```
     */
    voteBatch,
    /**
     * Yields each final result and each final abort once, in the order of this node's feed, and
     * retries as needed. It rejects if the node refuses the cursor, or if the node stays
     * unreachable or its feed stalled for `retryMs`.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * for await (const outcome of node.outcomes({ after: process.env.STORED_CURSOR })) {
     *   // Store the outcome by its key and kind, in one transaction with its cursor.
     *   console.log(outcome.kind, outcome.txId, outcome.value, outcome.cursor);
     * }
     * ```
     */
    outcomes: (options: OutcomeOptions = {}): AsyncGenerator<OutcomeEntry, void> =>
      readOutcomes(server, options),
    /** A page of the results that were final, and that the chain has lost. */
    lostResults: (query: Query<typeof routes.lostResults> = {}, options?: CallOptions) =>
      ask(routes.lostResults, { ...options, query }),
    /** Gives up a lost result at this node, for ever. Idempotent. */
    dropLostResult: (key: string, options?: CallOptions) =>
      ask(routes.dropLostResult, { ...options, params: { key } }),
    /**
     * An id's key in the contract, by which you can recognize an outcome whose `txId` is null.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * console.log(await node.recordKey("invoice-17"));
     * ```
     */
    recordKey: async (txId: string, options: CallOptions = {}): Promise<string> =>
      (await ask(routes.recordKey, { ...options, params: { txId } })).key,
    /**
     * Yields each committed change once and in order, and reconnects as needed. A `hello` message
     * means that earlier changes are not replayed, so read the current state when you get one.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * for await (const message of node.events()) {
     *   if (message.type === "hello") console.log(await node.transactions());
     *   else console.log(message.events);
     *   // Store message.position, and pass it as `after` to resume after a restart.
     * }
     * ```
     */
    events: (options: EventOptions = {}): AsyncGenerator<FeedMessage, void> =>
      readEvents(server, options),
    /**
     * A transaction's current state, or null if no trustee has voted on it.
     * @example
     * ```ts
     * import { createNodeClient } from "quorate/client";
     *
     * const node = createNodeClient({ url: "http://127.0.0.1:7701", token: process.env.TOKEN });
     * const tx = await node.transaction("invoice-17", { until: ["CONFIRMED"], timeoutMs: 60_000 });
     * if (tx?.status === "CONFIRMED") console.log(tx.value);
     * ```
     */
    transaction: async (txId: string, { until, timeoutMs = 5_000, signal }: WaitOptions = {}) => {
      const wait = until && {
        query: { wait: until, timeoutMs: Math.min(Math.max(1, Math.ceil(timeoutMs)), WAIT_MS_MAX) },
        waitMs: timeoutMs,
      };
      try {
        return await ask(routes.transaction, { signal, params: { txId }, ...wait });
      } catch (error) {
        if (error instanceof ApiError && error.code === "TX_UNKNOWN") return null;
        throw error;
      }
    },
    transactions: (query: Query<typeof routes.transactions> = {}, options?: CallOptions) =>
      ask(routes.transactions, { ...options, query }),
    /** A transaction's votes, each with a Merkle proof of its own. Empty once retention has removed them. */
    votes: (txId: string, options?: CallOptions) =>
      ask(routes.votes, { ...options, params: { txId } }),
    /** Asks the trustees to sign a transaction's outcome. Available only in BFT mode. */
    certificate: (txId: string, options?: CallOptions) =>
      ask(routes.certificate, { ...options, params: { txId } }),
    status: (options?: CallOptions) => ask(routes.status, options),
    /** The current problems of this node, the other trustees and the submitter. */
    problems: (options?: CallOptions) => ask(routes.problems, options),
    /** Reports the routes and progress of this trustee's observer to the node. */
    reportRoutes: (reports: Json<typeof routesReport>["routes"], options?: CallOptions) =>
      ask(routes.reportRoutes, { ...options, body: { routes: reports } }),
    /**
     * Sends the node a report from this trustee's watch, the process that monitors a guard contract
     * for forged payments.
     */
    reportWatch: (report: Json<typeof watchReport>, options?: CallOptions) =>
      ask(routes.reportWatch, { ...options, body: report }),
    /**
     * Sends the node a guard's balances, holds and payments, as read by this trustee's observer.
     */
    reportFunds: (report: Json<typeof fundsReport>, options?: CallOptions) =>
      ask(routes.reportFunds, { ...options, body: report }),
    /**
     * Reports a bridge's unpaid deposits to the node. The call waits up to 10 s for the node to
     * return deposit searches that the observer should run.
     */
    reportBridge: (exchange: BridgeExchange, options?: CallOptions) =>
      ask(routes.reportBridge, { ...options, body: exchange }),
    /** Asks the node to check on its chain whether deposits are paid. */
    checkDeposits: (request: DepositCheckRequest, options?: CallOptions) =>
      ask(routes.checkDeposits, { ...options, body: request }),
    /** The deposits that this trustee's observers have seen, the newest first. */
    deposits: (query: Query<typeof routes.deposits> = {}, options?: CallOptions) =>
      ask(routes.deposits, { ...options, query }),
    /**
     * Reads the parameters that a consumer contract was deployed with, through the node's RPC
     * endpoints.
     * @param address in lower case
     */
    consumer: (address: string, options?: CallOptions) =>
      ask(routes.consumer, { ...options, params: { address } }),
    /**
     * Checks whether an application is configured to require the verifier adapter at this address.
     * @param address in lower case
     */
    installation: (address: string, options?: CallOptions) =>
      ask(routes.installation, { ...options, params: { address } }),
    /** The submitter's status, as seen by this node. */
    submitter: (options?: CallOptions) => ask(routes.submitter, options),
    bans: (options?: CallOptions) => ask(routes.bans, options),
    /** A page of recorded violations. */
    evidence: (query: Query<typeof routes.evidence> = {}, options?: CallOptions) =>
      ask(routes.evidence, { ...options, query }),
    /** One violation. @param id `txId/peerId/TYPE` */
    evidenceOf: async (id: string, options?: CallOptions) =>
      ask(routes.evidenceOf, { ...options, params: partsOf(id) }),
    /**
     * A violation's evidence file, byte for byte as the node signed it. The client does not verify
     * it.
     */
    evidenceFile: async (id: string, options?: CallOptions) =>
      askText(routes.evidenceFile, { ...options, params: partsOf(id) }),
    /** Lists the receipts of the votes and messages that any node has refused in the last hour. */
    receipts: (query: Query<typeof routes.receipts> = {}, options?: CallOptions) =>
      ask(routes.receipts, { ...options, query }),
  };
}

/**
 * @throws TypeError if `id` is not an evidence id, which could otherwise change the request's path
 */
function partsOf(id: string): Readonly<Record<string, string>> {
  const [tx, peer, type, ...rest] = id.split("/");
  const parts = routes.evidenceOf.params.safeParse({ tx, peer, type });
  if (parts.success && rest.length === 0) return parts.data;
  throw new TypeError(
    "evidence id must be TX/PEER/TYPE (a transaction id, a peer id and a violation type)",
  );
}
