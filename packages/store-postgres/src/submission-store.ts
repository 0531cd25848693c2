import type { SubmissionStore } from "@quorate/ports";
import type { Pool } from "pg";

import { Calls } from "./submission/calls.ts";
import { certificateCalls } from "./submission/certificates.ts";
import { finalityCalls } from "./submission/finality.ts";
import { nonceCalls } from "./submission/nonces.ts";
import { operatorCalls } from "./submission/operator.ts";
import { queueCalls } from "./submission/queue.ts";
import { readCalls } from "./submission/read.ts";
import { senderCalls } from "./submission/sender.ts";

/**
 * The submitter's durable memory in PostgreSQL, in the schema that the pool was
 * opened with. Holds no state of its own; the caller ends the pool.
 *
 * `assign` and `reserve` count slots that are RESERVED or SIGNED against the window, not those
 * INCLUDED. `counts` is exact but for FINALIZED, an estimate beyond ten thousand of them.
 * A request that no state makes right (an unknown nonce or transaction id, a hash
 * that is no attempt of the nonce, a move after finality) rejects with StoreError
 * REFUSED, not retryable.
 */
export function createSubmissionStore(pool: Pool): SubmissionStore {
  const db = new Calls(pool);
  return {
    ...senderCalls(db),
    ...queueCalls(db),
    ...certificateCalls(db),
    ...nonceCalls(db),
    ...finalityCalls(db),
    ...operatorCalls(db),
    ...readCalls(db),
  };
}
