import { auditRows, submissionRows } from "@quorate/testkit";
import type { Pool } from "pg";

import { createAuditLog } from "../audit-log.ts";
import { createSubmissionStore } from "../submission-store.ts";

const { attempt, certifiedBatch, itemOf, SENDER, submission } = submissionRows;

const REASON = "Zürich \\ 'quoted' ✓";
const MINUTE_MS = 60_000;

const isNow = (ms: number | undefined): boolean =>
  ms !== undefined && Math.abs(ms - Date.now()) < MINUTE_MS;

/**
 * What a submitter does with its database, from the first lease to the history of a violation, as one value to compare:
 * every kind of column is written and read back.
 * @param run another number each time
 */
export async function corePath(pool: Pool, run: number): Promise<unknown> {
  const store = createSubmissionStore(pool);
  const sender = { ...SENDER, chainId: run };
  const lease = await store.becomeLeader(sender, 0n);
  const decided = submission(`tx-${run}`, 2n ** 64n - 1n);
  const [queued] = await store.enqueue([decided], lease);
  const { id, certificate } = certifiedBatch([itemOf(decided)]);
  await store.certify(lease, certificate);
  const signed = attempt("ORIGINAL", `signed for run ${run}`);
  const request = { batch: id, windowMax: 8, gasLimit: 21_000n, sign: async () => signed };
  const assigned = await store.assign(lease, request);
  const stored = (await store.liveSlots(sender))[0]?.attempts[0];
  await store.freeze(sender, REASON);
  const frozen = (await store.senderState(sender))?.frozen;

  const audit = createAuditLog(pool);
  const before = await audit.position();
  const revision = (before ?? 0n) + 1n;
  const evidenceJson = JSON.stringify({ text: REASON });
  const rows = [
    { ...auditRows.vote(89n, decided.txId, "A", decided.value), revision },
    { ...auditRows.violation(89n, decided.txId, "A", "MINORITY_VOTE"), evidenceJson, revision },
  ];
  await audit.append(before, { revision, rows });
  const { peerId, lastSeenMs, state } = (await audit.reputations())[0] ?? {};
  return {
    queued: queued?.kind,
    assigned: assigned.kind,
    isSameRaw: stored !== undefined && Buffer.from(stored.raw).equals(signed.raw),
    attempted: isNow(stored?.createdAtMs),
    value: (await store.get(decided.txId))?.value,
    frozen: { reason: frozen?.reason, now: isNow(frozen?.sinceMs) },
    reputation: { peerId, lastSeenMs, atMs: state?.penaltyAtMs, isLow: (state?.penalty ?? 0) > 0 },
  };
}
