import { z } from "zod";
import { evidenceSummary } from "./evidence.ts";
import { decimal, flag, text, txId, txStatus, violationType, whole } from "./fields.ts";
import { banList, nodeStatus, transaction } from "./node-answers.ts";

export const transactionEvent = z.object({
  type: z.literal("transaction"),
  transaction: transaction
    .partial()
    .extend({ txId, status: txStatus.nullable().describe("Null after a purge.") })
    .describe("It is partial if the node has only part of the transaction in memory."),
  newVotes: whole.describe("How many votes on the transaction this revision recorded."),
});

export const banEvent = z.object({
  type: z.literal("ban"),
  ...banList.shape.bans.element.omit({ evidenceId: true }).shape,
});

export const unbanEvent = z.object({ type: z.literal("unban"), peerId: text });

export const violationEvent = z.object({
  type: z.literal("violation"),
  violation: violationType,
  ...evidenceSummary.omit({ id: true, type: true }).shape,
});

export const presenceEvent = z.object({ type: z.literal("presence"), peerId: text, online: flag });

export const epochEvent = z.object({
  type: z.literal("epoch"),
  ...nodeStatus.pick({ epoch: true, threshold: true, totalNodes: true }).shape,
});

export const committedEvent = z.discriminatedUnion("type", [
  transactionEvent,
  banEvent,
  unbanEvent,
  violationEvent,
  presenceEvent,
  epochEvent,
]);

const place = {
  position: text.describe("Pass it as `after` to the same node, to resume behind this message."),
  revision: decimal,
};

export const helloMessage = z.object({
  type: z.literal("hello"),
  ...place,
  resumed: flag.describe("False if nothing is replayed. Read the present state again."),
});

export const revisionMessage = z.object({
  type: z.literal("revision"),
  ...place,
  events: z.array(committedEvent),
});

/** A message of `/v1/events`, as the OpenAPI document describes it. */
export const eventMessage = z.discriminatedUnion("type", [helloMessage, revisionMessage]);
