// Schemas for the deposit reports that a trustee's observer sends to its own node. They are not
// forwarded to other nodes.

import { z } from "zod";
import { cursor, decimal, flag, type Json, limit, text, time, whole } from "../fields.ts";
import { address, chainId, plainText } from "./observed-routes.ts";

const hash = text.regex(/^0x[0-9a-f]{64}$/);
const count = whole.min(0);
const bridgeId = text.regex(/^[0-9a-f]{16}$/).describe("Identifies the route at this node.");
const reportedTime = z.iso.datetime();

// A deposit's stage is free text instead of an enum, so that a later release can add one.
const stage = text
  .regex(/^[a-z]{1,16}$/)
  .describe(
    "Unpaid: voting, payable, held, unapproved, paused, reverts, skipped, displaced. Others: paid, unchecked, untracked.",
  );

const approvals = z.object({
  given: count,
  required: count,
  missing: z.array(address).max(255).describe("The guardians that have not approved the hold."),
});

const route = z.object({
  sourceChainId: chainId,
  source: address,
  destinationChainId: chainId,
  consumer: address,
});

const bridgeReport = route.extend({
  id: bridgeId,
  name: plainText(32).nullable().describe("The route's name in the observer's configuration."),
  paid: count,
  unchecked: count.describe("Old deposits that the observer has not looked up yet."),
  untracked: count.describe("Deposits whose consumer does not report whether it has paid them."),
  unpaid: z
    .array(z.object({ stage, count, oldestSeenAt: reportedTime }))
    .max(16)
    .describe("One entry for each stage that has unpaid deposits."),
  payableSince: reportedTime
    .nullable()
    .describe("Since when the longest-waiting payable or skipped deposit could have been paid."),
  unverifiedSince: reportedTime
    .nullable()
    .optional()
    .describe(
      "Since when a source transaction has waited for a quorum of receipts. Its deposits are not counted yet. Since 0.6.0.",
    ),
  reverting: z
    .object({ since: reportedTime, reason: plainText(300).nullable() })
    .nullable()
    .describe("Null unless two or more deposits revert, and no later one was paid."),
  failingSince: reportedTime
    .nullable()
    .describe("Since when the observer has failed to update these figures."),
  failure: plainText(500).nullable().describe("The cause of its last failure."),
});
export type BridgeReport = Json<typeof bridgeReport>;

export const trackedBridge = bridgeReport.extend({
  silentSince: time.nullable().describe("Null while the observer keeps reporting."),
  isLate: flag.describe("A deposit has been payable for five minutes, and no relay has paid it."),
  isReverting: flag.describe("`reverting` has lasted for five minutes."),
  isOverdue: flag
    .optional()
    .describe(
      "A deposit is displaced, or has been unverified or unrecorded for an hour. Since 0.6.0.",
    ),
});
export type TrackedBridge = Json<typeof trackedBridge>;

const deposit = z.object({
  bridge: bridgeId,
  key: hash.describe("The trustees vote on the id `KEY:ATTEMPT`."),
  attempt: count,
  transactionHash: hash.describe("On the source chain."),
  block: count,
  to: address.nullable(),
  amount: z
    .object({ units: decimal.max(90), text: plainText(150) })
    .nullable()
    .describe("From the guard's event if there is one, and else from the source's log."),
  stage,
  reason: plainText(300).nullable().describe("Why its payment reverts."),
  heldUntil: reportedTime.nullable(),
  approvals: approvals.nullable(),
  seenAt: reportedTime.describe(
    "This time and the next three are when this trustee's observer noticed each step.",
  ),
  recordedAt: reportedTime.nullable(),
  heldAt: reportedTime.nullable(),
  paidAt: reportedTime.nullable(),
  paidIn: hash.nullable().describe("The payment's transaction, if the observer has seen it."),
});
export type TrackedDeposit = Json<typeof deposit>;

const PAGE_MAX = 100;

export const depositQuery = z.object({
  search: text
    .max(200, "must have at most 200 characters")
    .optional()
    .describe("A source transaction's hash, a recipient's address, a KEY or an id."),
  only: z.enum(["unpaid"], "must be unpaid").optional(),
  after: cursor(/^[0-9]{1,16}:0x[0-9a-f]{64}$/),
  limit: limit(25, PAGE_MAX),
});
export type DepositQuery = Json<typeof depositQuery>;

export const depositPage = z.object({
  deposits: z.array(deposit),
  next: text.nullable(),
  unanswered: z.array(bridgeId).describe("The bridges whose observers did not answer in time."),
});
export type DepositPage = Json<typeof depositPage>;

export const bridgeExchange = z.object({
  bridge: bridgeReport,
  answers: z
    .array(z.object({ id: count, deposits: z.array(deposit).max(PAGE_MAX + 1) }))
    .max(8)
    .describe(
      "The answers to the last queries. Each has one deposit beyond its limit, if there is one.",
    ),
});
export type BridgeExchange = Json<typeof bridgeExchange>;

export const pendingQueries = z.object({
  queries: z.array(depositQuery.extend({ id: count, limit: count })),
});

const bytes = text.regex(/^0x([0-9a-f]{2})*$/).max(2 + 2 * 8_192);

export const depositCheck = z.object({
  route: route.extend({ topic: hash }),
  deposits: z
    .array(
      z.object({
        key: hash,
        logHash: hash,
        attempt: whole.min(1),
        log: z
          .object({
            transactionHash: hash,
            ordinal: count.max(2 ** 32 - 1),
            topics: z.array(hash).max(4),
            data: bytes,
          })
          .nullable(),
        to: address.nullable(),
        isOvertaken: flag.describe("It has long been payable, and a later deposit was paid."),
      }),
    )
    .max(16),
  assets: z
    .array(address)
    .max(16)
    .optional()
    .describe("Asks for the units of these assets, and of those with an allowance."),
});
export type DepositCheckRequest = Json<typeof depositCheck>;

export const depositFindings = z.object({
  problem: text.optional().describe("Why the chain could not be read. The lists are then empty."),
  findings: z.array(
    z.object({
      stage,
      attempt: count.optional(),
      untilMs: count.optional(),
      reason: text.optional(),
      approvals: approvals.optional(),
    }),
  ),
  assets: z.array(
    z.object({
      asset: address,
      decimals: count.nullable(),
      logDecimals: count.nullable().describe("The decimals of an amount in a source log."),
      symbol: text.nullable(),
    }),
  ),
});
