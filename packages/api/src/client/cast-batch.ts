import type { CastVote } from "../node-answers.ts";
import type { Ballot, BatchAnswer } from "./ballots.ts";
import { ApiError } from "./request.ts";
import { PAUSE_MS } from "./retry.ts";

export type RecordedVote = CastVote & { readonly nodeId: string };

/** What became of one vote of a batch. */
export type CastResult =
  | { readonly kind: "recorded"; readonly vote: RecordedVote }
  /** Signed, but not recorded yet. */
  | { readonly kind: "pending" }
  /** Held unsigned by an overloaded node. It expires unless it is repeated. */
  | { readonly kind: "parked"; readonly retryAfterMs: number }
  | { readonly kind: "refused"; readonly error: ApiError };

/** The statuses by which proxies and firewalls refuse a request for its size or its content. */
const BODY_REFUSALS: readonly (number | null)[] = [400, 403, 406, 413, 422];

const isProxyRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError &&
  error.code === "NOT_A_NODE" &&
  BODY_REFUSALS.includes(error.httpStatus);

/**
 * Casts a batch once, and pairs each item with the result of its vote, in order. If a proxy refuses
 * the batch, its halves are sent, so that only the votes that the proxy objects to fail.
 * @param send a client's `voteBatch`
 * @throws ApiError if the failure is not about these votes, as in an outage
 */
export async function castBatch<Item>(
  items: readonly Item[],
  ballotOf: (item: Item) => Ballot,
  send: (ballots: readonly Ballot[]) => Promise<BatchAnswer>,
): Promise<[Item, CastResult][]> {
  const cast = async (ballots: readonly Ballot[]): Promise<CastResult[]> => {
    try {
      return resultsOf(await send(ballots));
    } catch (error) {
      if (error instanceof ApiError && error.code === "OVERLOADED")
        return ballots.map(() => ({ kind: "refused", error }));
      if (!isProxyRefusal(error)) throw error;
      // A proxy that refuses even an empty batch refuses this client, so halving would not help.
      const isWhole = ballots.length === items.length;
      if (isWhole && (await send([]).then(() => false, isProxyRefusal))) throw error;
      if (ballots.length === 1) return [{ kind: "refused", error: refusedByProxy(error) }];
      const half = Math.ceil(ballots.length / 2);
      const first = await cast(ballots.slice(0, half));
      return [...first, ...(await cast(ballots.slice(half)))];
    }
  };
  const results = await cast(items.map(ballotOf));
  // `voteBatch` has checked that each vote has a result.
  return items.map((item, at) => [item, results[at] as CastResult]);
}

function resultsOf({ nodeId, results, retryAfterMs = PAUSE_MS }: BatchAnswer): CastResult[] {
  return results.map((result) => {
    if ("error" in result) {
      const { code, message, receipt = null } = result.error;
      const error = new ApiError(code, message, { httpStatus: result.httpStatus, receipt });
      return { kind: "refused", error };
    }
    const { httpStatus: _, ...vote } = result;
    if (vote.outcome === "RECORDED") return { kind: "recorded", vote: { ...vote, nodeId } };
    return vote.parked ? { kind: "parked", retryAfterMs } : { kind: "pending" };
  });
}

function refusedByProxy(cause: ApiError): ApiError {
  const { code, httpStatus } = cause;
  const message = `a proxy in front of the node refuses this vote (HTTP ${httpStatus}), but not every request. Check its firewall rules and its limit on a body's size`;
  return new ApiError(code, message, { httpStatus, cause });
}
