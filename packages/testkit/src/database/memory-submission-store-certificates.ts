import { type Certificate, certificateIdOf, type TxId } from "@quorate/core";
import type { SubmissionStore } from "@quorate/ports";

import { certifiedBatchOf, type SubmissionTables } from "./memory-submission-store-tables.ts";

/** What trustees have signed, and what nobody may queue any more. */
export function certificateCalls(tables: SubmissionTables) {
  return {
    certify: (lease, certificate, options = {}) =>
      tables.fenced("certify", lease, options, () => {
        const id = certificateIdOf(certificate);
        tables.certificates.set(id, certificate);
        const { batch } = certificate;
        if (batch.kind === "aborts") {
          for (const txId of batch.txIds) {
            const aborted = tables.aborted.get(txId);
            if (aborted !== undefined) aborted.certificate ??= id;
          }
          return;
        }
        for (const { txId, value } of batch.items) {
          const row = tables.submissions.get(txId);
          if (row?.state !== "QUEUED" || row.value !== value || row.chainId !== lease.chainId)
            continue;
          row.certificate = id;
          tables.move(row, "CERTIFIED");
        }
      }),

    peekCertified: (sender, limit, options = {}) =>
      tables.run("peekCertified", options, () => {
        const waiting = [...tables.submissions.values()].filter(
          ({ state, chainId }) => state === "CERTIFIED" && chainId === sender.chainId,
        );
        const ids = new Set(waiting.flatMap(({ certificate }) => certificate ?? []));
        return [...ids].slice(0, limit).map((id) => certifiedBatchOf(tables, id));
      }),

    uncertify: (lease, id, options = {}) =>
      tables.fenced("uncertify", lease, options, () => {
        for (const row of tables.submissions.values())
          if (row.certificate === id && row.state === "CERTIFIED") tables.requeue(row);
      }),

    certificateOf: (txId, options = {}) =>
      tables.run<Certificate | null>("certificateOf", options, () => {
        const row =
          tables.submissions.get(txId) ?? tables.archive.get(txId) ?? tables.aborted.get(txId);
        return tables.certificates.get(row?.certificate ?? "0x") ?? null;
      }),

    abort: (lease, txIds, reason, options = {}) =>
      tables.run<Awaited<ReturnType<SubmissionStore["abort"]>>>("abort", options, () => {
        if (tables.held(lease) === null) return { kind: "fenced" };
        const ids = [...new Set(txIds)];
        for (const txId of ids) keepAbort(tables, txId, reason);
        return { kind: "done", aborted: ids.filter((txId) => tables.aborted.has(txId)) };
      }),

    abortedAmong: (txIds, options = {}) =>
      tables.run(
        "abortedAmong",
        options,
        () => new Set(txIds.filter((txId) => tables.aborted.has(txId))),
      ),

    knownAmong: (txIds, options = {}) =>
      tables.run(
        "knownAmong",
        options,
        () => new Set(txIds.filter((txId) => tables.tombstones.has(txId))),
      ),

    peekAborted: (limit, options = {}) =>
      tables.run("peekAborted", options, () =>
        [...tables.aborted]
          .filter(([, { certificate }]) => certificate === null)
          .slice(0, limit)
          .map(([txId]) => txId),
      ),
  } satisfies Partial<SubmissionStore>;
}

function keepAbort(tables: SubmissionTables, txId: TxId, reason: string): void {
  const row = tables.submissions.get(txId);
  if (row?.state === "QUEUED") tables.move(row, "ABORTED", reason);
  else if (!tables.tombstones.has(txId)) tables.tombstones.set(txId, null);
  else return;
  tables.aborted.set(txId, { certificate: null });
}
