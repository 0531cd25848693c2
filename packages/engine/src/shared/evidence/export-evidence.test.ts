import { err } from "@quorate/core";
import { nodeAt, testCluster } from "@quorate/testkit";
import { expect, test } from "vitest";
import { exportEvidence } from "./export-evidence.ts";

const cluster = testCluster({ trustees: 3, threshold: 2 });
const { set, verify } = cluster;

/** Exports a silence whose votes are archived, from a ledger whose first read is this one. */
function exportSilence(head, options) {
  const evidence = { type: "SILENT_FAILURE", openedAtMs: 0, deadlineAtMs: 1, voted: [] };
  const snapshot = { decision: {}, record: { epoch: set.epoch }, votes: new Map() };
  const store = { read: async () => ({ snapshot, revision: 1n }) };
  const config = { set, signed: [{ charter: set, signatures: [] }] };
  const exporter = { ...nodeAt(cluster, 0), store, config, verify, ledger: { head }, nowMs: 2 };
  return exportEvidence({ txId: "tx-a", evidence }, exporter, options);
}

test("a search of the ledger that runs out of time says so, and blames no store", async () => {
  const head = async ({ signal }) => signal.throwIfAborted();
  const signal = AbortSignal.abort(new DOMException("too late", "TimeoutError"));
  expect(await exportSilence(head, { signal })).toEqual(
    err(expect.stringContaining("not found in this node's ledger in time")),
  );
});

test("an unknown error of the ledger is not hidden", async () => {
  await expect(exportSilence(() => Promise.reject(new Error("EIO")), {})).rejects.toThrow("EIO");
});
