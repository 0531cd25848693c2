import type { SubmissionStore } from "@quorate/core/ports";
import type { Pool } from "pg";

import { Calls } from "./submission/calls.ts";
import { certificateCalls } from "./submission/certificates.ts";
import { finalityCalls } from "./submission/finality.ts";
import { nonceCalls } from "./submission/nonces.ts";
import { operatorCalls } from "./submission/operator.ts";
import { queueCalls } from "./submission/queue.ts";
import { readCalls } from "./submission/read.ts";
import { reopeningCalls } from "./submission/reopening.ts";
import { senderCalls } from "./submission/sender.ts";

/**
 * The submitter's durable state in PostgreSQL, in the pool's schema. The caller ends the pool.
 *
 * The limit on open nonces in `assign` and `reserve` counts RESERVED and SIGNED nonces, but not
 * INCLUDED ones. `counts` is exact, except that FINALIZED is an estimate above ten thousand. An
 * invalid request rejects with the permanent StoreError REFUSED: an unknown nonce or transaction
 * id, a hash that was not signed for the nonce, or a transition after finality.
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
    ...reopeningCalls(db),
    ...readCalls(db),
  };
}
