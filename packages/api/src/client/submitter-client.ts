import { type ApiAccess, type CallOptions, connect } from "./request.ts";
import type { SubmissionView } from "../submitter-answers.ts";
import { type OperatorRequest, SUBMITTER_API } from "../submitter-api.ts";

const { routes } = SUBMITTER_API;

/**
 * The request timeout. The submitter reads PostgreSQL and the chain in sequence, and may wait 5 s
 * for each read.
 */
const TIMEOUT_MS = 30_000;

export type SubmitterClient = ReturnType<typeof createSubmitterClient>;

interface Page {
  readonly states?: readonly SubmissionView["state"][];
  readonly after?: string | undefined;
  readonly limit?: number;
}

/**
 * Creates a client for the submitter's HTTP API. Every call may reject with an ApiError.
 * @param advice appended to the error message if the submitter is unreachable
 * @throws TypeError if the URL is invalid, or if the token would cross a network in plain text
 * @example
 * ```ts
 * import { createSubmitterClient } from "quorate/client";
 *
 * const submitter = createSubmitterClient({
 *   url: "https://submitter.example",
 *   token: process.env.TOKEN,
 * });
 * const { submissions } = await submitter.list({ states: ["QUARANTINED"] });
 * for (const { txId, reason } of submissions) console.log(txId, reason);
 * ```
 */
export function createSubmitterClient(access: ApiAccess, advice?: string) {
  const { url, ask } = connect({ ...access, kind: "submitter", timeoutMs: TIMEOUT_MS, advice });
  return {
    url,
    status: (options?: CallOptions) => ask(routes.status, options),
    list: ({ limit, states, after }: Page = {}, options?: CallOptions) =>
      ask(routes.submissions, { ...options, query: { limit, state: states, after } }),
    submission: (txId: string, options?: CallOptions) =>
      ask(routes.submission, { ...options, params: { txId } }),
    /**
     * The certificate that trustees have signed for a transaction. The client does not verify it.
     */
    certificate: (txId: string, options?: CallOptions) =>
      ask(routes.certificate, { ...options, params: { txId } }),
    /** Queues a quarantined submission again. */
    retry: (txId: string, body: OperatorRequest, options?: CallOptions) =>
      ask(routes.retry, { ...options, params: { txId }, body }),
    sender: (options?: CallOptions) => ask(routes.sender, options),
    freeze: (body: OperatorRequest, options?: CallOptions) =>
      ask(routes.freeze, { ...options, body }),
    unfreeze: (body: OperatorRequest, options?: CallOptions) =>
      ask(routes.unfreeze, { ...options, body }),
    lowerNonce: (body: OperatorRequest, options?: CallOptions) =>
      ask(routes.lowerNonce, { ...options, body }),
  };
}
