import { z } from "zod";
import { grade, limit, peerId, text, time, trustee, txId, violationType, whole } from "./fields.ts";

// Schemas for lists of violations. A node lists those in the tally, and the submitter those in its
// history.

export const evidenceSummary = z.object({
  id: text.describe("txId/peerId/TYPE"),
  txId,
  peerId: text,
  nodeId: text.nullable(),
  type: violationType,
  grade,
  detectedAt: time,
});

const absence = z.object({
  number: whole.describe("The number of this period of absence for the trustee, from 1."),
  missed: whole.describe("Ids that the trustee has missed in this period of absence."),
  lastMissedAt: time,
  returnedAt: time.nullable().describe("Null until the trustee votes again."),
});

const listed = evidenceSummary.extend({
  absence: absence
    .optional()
    .describe("With `group`: the period of absence that this silence begins."),
});

export const evidencePage = z.object({
  evidence: z.array(listed),
  next: text.nullable(),
  lacking: text.optional().describe("Why the silences that were removed from etcd are not listed."),
});

export const violationId = z.object({ tx: txId, peer: peerId, type: violationType });

export const storedViolation = evidenceSummary.extend({
  evidence: z.unknown().describe("The evidence in its stored form."),
});

export const EVIDENCE_FILTERS = {
  // The page size. Each listed violation takes about 300 bytes.
  limit: limit(100, 1_000),
  tx: txId.optional(),
  node: trustee.optional(),
  group: z
    .enum(["absence"], "must be absence")
    .optional()
    .describe("From history, with one row for each period of absence. `tx` turns grouping off."),
};
