import { WAIT_MS_MAX } from "./fields.ts";
import type { TransactionView } from "./node-answers.ts";
import { NODE_API } from "./node-api.ts";
import { RETRY_AFTER_SECONDS } from "./refusals.ts";
import { type ApiAccess, ApiError, type CallOptions, connect, type Query } from "./request.ts";

const { routes } = NODE_API;

/** A node waits up to 10 s for a vote's record. */
const TIMEOUT_MS = 15_000;
/** Four default deadlines: a trustee that gives up before the others may miss the id. */
const RETRY_MS = 120_000;

export type NodeClient = ReturnType<typeof createNodeClient>;

interface WaitOptions extends CallOptions {
  /** Statuses to wait for, at most `timeoutMs` and a minute. Look at the status that comes back. */
  readonly until?: readonly TransactionView["status"][];
  readonly timeoutMs?: number;
}

interface VoteOptions extends CallOptions {
  /** How long to retry after OVERLOADED, in ms. Default 120,000. With 0 the first refusal is final. */
  readonly retryMs?: number;
  /** Called before each pause. An abort takes effect after the pause. */
  readonly onRetry?: (refusal: ApiError) => void;
}

/** A client of a node. Every call may reject with an ApiError. @throws TypeError when the URL is none */
export function createNodeClient({ url: given, token }: ApiAccess) {
  const { url, ask, askText } = connect({ kind: "node", url: given, token, timeoutMs: TIMEOUT_MS });
  return {
    url,
    token,
    /** Casts the node's own vote. Idempotent for the same value, so it retries while the node is overloaded. */
    vote: (txId: string, value: string, options: VoteOptions = {}) =>
      retryOverloaded(() => ask(routes.vote, { ...options, body: { txId, value } }), options),
    /** A transaction's present state. Null when nobody has voted on it. */
    transaction: async (txId: string, { until, timeoutMs = 5_000, signal }: WaitOptions = {}) => {
      const wait = until && {
        query: { wait: until, timeoutMs: Math.min(Math.ceil(timeoutMs), WAIT_MS_MAX) },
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
    status: (options?: CallOptions) => ask(routes.status, options),
    /** What does not work: on this node, at the other trustees, and at the submitter. */
    problems: (options?: CallOptions) => ask(routes.problems, options),
    /** The submitter, as this node sees it. */
    submitter: (options?: CallOptions) => ask(routes.submitter, options),
    bans: (options?: CallOptions) => ask(routes.bans, options),
    /** A page of recorded violations. */
    evidence: (query: Query<typeof routes.evidence> = {}, options?: CallOptions) =>
      ask(routes.evidence, { ...options, query }),
    /** One violation. @param id `txId/peerId/TYPE` */
    evidenceOf: async (id: string, options?: CallOptions) =>
      ask(routes.evidenceOf, { ...options, params: partsOf(id) }),
    /** Its evidence file, byte for byte as the node signed it. Nothing of it has been verified. */
    evidenceFile: async (id: string, options?: CallOptions) =>
      askText(routes.evidenceFile, { ...options, params: partsOf(id) }),
    /** What all nodes have refused in the last hour. */
    receipts: (query: Query<typeof routes.receipts> = {}, options?: CallOptions) =>
      ask(routes.receipts, { ...options, query }),
  };
}

async function retryOverloaded<Answer>(
  call: () => Promise<Answer>,
  { retryMs = RETRY_MS, onRetry }: VoteOptions,
): Promise<Answer> {
  const untilMs = performance.now() + retryMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      // Many retries can use up the token's rate.
      if (!(error instanceof ApiError) || !/^(OVERLOADED|RATE_LIMITED)$/.test(error.code))
        throw error;
      // No back-off: other trustees may open the id at any time, and then its deadline runs.
      const pauseMs = 1_000 * RETRY_AFTER_SECONDS * (1 + Math.random() / 2);
      if (performance.now() + pauseMs > untilMs) throw error;
      onRetry?.(error);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}

/** @throws TypeError when it is no evidence id: the path could otherwise lead elsewhere */
function partsOf(id: string): Readonly<Record<string, string>> {
  const [tx, peer, type, ...rest] = id.split("/");
  const parts = routes.evidenceOf.params.safeParse({ tx, peer, type });
  if (parts.success && rest.length === 0) return parts.data;
  throw new TypeError("evidence id must be TX/PEER/TYPE");
}
