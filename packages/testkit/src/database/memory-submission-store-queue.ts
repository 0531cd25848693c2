import { isOpenSubmission, type SubmissionState, type TxId } from "@quorate/core";
import type { EnqueueOutcome, Hex, NewSubmission, Sender, SubmissionStore } from "@quorate/ports";

import {
  refused,
  type SubmissionRow,
  type SubmissionTables,
  slotOf,
  submissionOf,
} from "./memory-submission-store-tables.ts";

/** What comes in, what the chain says of it, and what is read of it. */
export function queueCalls(tables: SubmissionTables) {
  return {
    enqueue: (submissions, sender, options = {}) =>
      tables.run("enqueue", options, () => {
        checkKeys(tables, submissions);
        return submissions.map((item) => enqueueOne(tables, item, sender));
      }),

    peekQueued: (sender, limit, options = {}) =>
      tables.run("peekQueued", options, () =>
        [...tables.submissions.values()]
          .filter((row) => row.state === "QUEUED" && row.chainId === sender.chainId)
          .slice(0, limit)
          .map(({ txId, value }) => ({ txId, value })),
      ),

    markAlreadyRecorded: (lease, txId, blockNumber, options = {}) =>
      tables.fenced("markAlreadyRecorded", lease, options, () => {
        const row = tables.submission(txId);
        if (row.state === "FINALIZED") return;
        if (!isOpenSubmission(row.state)) throw refused(`submission ${txId} is ${row.state}`);
        tables.finalize(row, blockNumber, null);
      }),

    quarantine: (lease, txId, reason, options = {}) =>
      tables.fenced("quarantine", lease, options, () => {
        const row = tables.submission(txId);
        if (row.state === "QUARANTINED") return;
        if (!isOpenSubmission(row.state)) throw refused(`submission ${txId} is ${row.state}`);
        tables.move(row, "QUARANTINED", reason);
      }),

    list: ({ states, after, limit }, options = {}) =>
      tables.run("list", options, () => {
        const from = positionOf(after);
        const rows = [...tables.submissions.values()].filter(
          ({ seq, state }) => seq > from && (states === undefined || states.includes(state)),
        );
        const page = rows.slice(0, limit);
        const last = rows.length > limit ? page.at(-1) : undefined;
        return { submissions: page.map(submissionOf), next: last?.seq.toString() ?? null };
      }),

    detail: (txId, options = {}) =>
      tables.run("detail", options, () => {
        const row = anywhere(tables, txId);
        if (row === undefined) return null;
        // Not every one of its batch: others of it may have gone by another nonce.
        const slots = [...row.slots];
        const history = slots
          .flatMap((slot) => slot.history)
          .sort((a, b) => a.order - b.order)
          .map(({ transition }) => transition);
        return { submission: submissionOf(row), slots: slots.map(slotOf), history };
      }),

    get: (txId, options = {}) =>
      tables.run("get", options, () => {
        const row = anywhere(tables, txId);
        return row === undefined ? null : submissionOf(row);
      }),

    unconfirmed: (limit, options = {}) =>
      tables.run("unconfirmed", options, () =>
        [...tables.submissions.values()]
          .filter((row) => row.state === "FINALIZED" && row.confirmedAtMs === null)
          // A stable sort: equal times keep the order of arrival.
          .sort((a, b) => (a.finalizedAtMs ?? 0) - (b.finalizedAtMs ?? 0))
          .slice(0, limit)
          .map(submissionOf),
      ),

    markConfirmed: (txIds, options = {}) =>
      tables.run("markConfirmed", options, () => {
        for (const txId of txIds) {
          const row = tables.submissions.get(txId);
          if (row?.state === "FINALIZED") row.confirmedAtMs ??= tables.options.nowMs();
        }
      }),

    counts: (options = {}) =>
      tables.run("counts", options, () => {
        const counts: Record<SubmissionState, number> = {
          QUEUED: 0,
          CERTIFIED: 0,
          ASSIGNED: 0,
          INCLUDED: 0,
          FINALIZED: 0,
          ABORTED: 0,
          QUARANTINED: 0,
        };
        for (const { state } of tables.submissions.values()) counts[state] += 1;
        return counts;
      }),
  } satisfies Partial<SubmissionStore>;
}

function anywhere(tables: SubmissionTables, txId: TxId): SubmissionRow | undefined {
  return tables.submissions.get(txId) ?? tables.archive.get(txId);
}

function positionOf(after: string | null): number {
  if (after === null) return 0;
  if (!/^[0-9]{1,18}$/.test(after)) throw refused(`"${after}" is where no page begins`);
  return Number(after);
}

/** Before anything changes: a key that stands for another id refuses the whole call. */
function checkKeys(tables: SubmissionTables, submissions: readonly NewSubmission[]): void {
  const keys = new Map<Hex, TxId>();
  for (const { txId, key } of submissions) {
    if (tables.tombstones.has(txId)) continue;
    if (tables.keys.has(key) || (keys.get(key) ?? txId) !== txId) {
      throw refused(`key ${key} belongs to another transaction id than ${txId}`);
    }
    keys.set(key, txId);
  }
}

function enqueueOne(tables: SubmissionTables, item: NewSubmission, sender: Sender): EnqueueOutcome {
  const storedValue = tables.tombstones.get(item.txId);
  if (storedValue === undefined) return insert(tables, item, sender);
  if (storedValue === null) return { kind: "aborted" };
  const row = tables.submissions.get(item.txId);
  if (row === undefined) return { kind: "archived", storedValue };
  if (storedValue === item.value) return { kind: "exists", state: row.state };
  if (isOpenSubmission(row.state)) {
    tables.move(row, "QUARANTINED", `decided again, with value ${item.value}`);
  }
  return { kind: "conflict", storedValue };
}

function insert(tables: SubmissionTables, item: NewSubmission, sender: Sender): EnqueueOutcome {
  const row: SubmissionRow = {
    ...item,
    chainId: sender.chainId,
    seq: tables.nextSequence(),
    queuedAtMs: tables.options.nowMs(),
    state: "QUEUED",
    certificate: null,
    slot: null,
    slots: new Set(),
    tries: 0,
    reason: null,
    finalizedAtMs: null,
    finalizedBlock: null,
    finalizedTx: null,
    confirmedAtMs: null,
    archivedAtMs: null,
  };
  tables.tombstones.set(item.txId, item.value);
  tables.keys.set(item.key, row);
  tables.submissions.set(item.txId, row);
  return { kind: "queued" };
}
