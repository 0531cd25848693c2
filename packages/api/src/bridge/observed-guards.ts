import { z } from "zod";
import { decimal, flag, text, time, whole } from "../fields.ts";
import { address, chainId, plainText } from "./observed-routes.ts";

const hash = text.regex(/^0x[0-9a-f]{64}$/);
const count = whole.min(0).max(2 ** 32);
/** Limited to the year 9999, so that every value can be formatted as a date. */
const unixSeconds = whole.min(0).max(253_402_300_799);

const guardianCount = whole.min(0).max(255);

const waitingHold = z.object({
  transactionHash: hash,
  ordinal: count,
  isLate: flag.describe("The hold has waited for 15 minutes, or for half of its delay."),
  approvals: guardianCount,
  missing: z.array(address).max(255).describe("The guardians that have not approved it."),
});

/** A schema for a total count together with the oldest few items. */
const sample = <Item extends z.ZodType>(item: Item) =>
  z.object({ count, first: z.array(item).max(3) });

/**
 * The report that a watch, which monitors a guard contract for forged payments, sends to its node.
 * The node forwards it to the other nodes, so it contains no RPC endpoint.
 */
export const watchReport = z.object({
  chainId,
  guard: address,
  guardian: address.nullable().describe("The account that this watch pauses with."),
  // The reasons are free text instead of an enum, so that a later release can add one.
  lapses: z
    .array(text.regex(/^[a-z]{1,12}$/))
    .max(8)
    .describe(
      "Why the watch is unhealthy: stopped, source, destination, behind, unarmed, funds. Empty if it is healthy.",
    ),
  isBlind: flag.describe("The watch would not detect a theft."),
  isPaused: flag.nullable().describe("Null until the watch has read the guard."),
  pausedBy: address.nullable(),
  refuted: sample(
    z.object({
      kind: z.enum(["paid", "held"]),
      logHash: hash,
      transactionHash: hash,
      ordinal: count,
      why: plainText(80),
    }),
  ).describe("Payments and holds that the source refutes."),
  overdue: count.describe("Payments and holds that it could not verify in time."),
  announcements: sample(
    z.object({
      call: plainText(160),
      readyAt: unixSeconds,
      whole: plainText(1_500)
        .optional()
        .describe(
          "The call at greater length, with its amount in whole tokens. Absent if `call` says the same.",
        ),
    }),
  ).describe("The owner's open announcements. `readyAt` is in seconds since the Unix epoch."),
  approvals: z
    .object({
      required: guardianCount.describe("How many guardians must approve a hold."),
      guardians: guardianCount,
      canApprove: flag.describe("This watch would approve a genuine hold."),
    })
    .optional()
    .describe("Absent for a basic guard."),
});

const amount = z.object({
  units: decimal.max(90).describe("In the asset's smallest unit."),
  text: plainText(150).describe("For people, with the token's own decimals and symbol."),
});

/**
 * The report on a guard's funds that an observer sends to its own node. Times are in Unix seconds.
 */
export const fundsReport = z.object({
  chainId,
  guard: address,
  block: whole.min(0),
  readAt: unixSeconds,
  assets: z
    .array(
      z.object({
        asset: address.describe("Zero for the chain's own coin."),
        balance: amount.nullable().describe("Null if it is unknown, or the guard mints."),
        available: amount.describe("Rounded down to six digits."),
        capacity: amount,
        held: amount,
        isLow: flag.describe("The balance is below `capacity` and the verified holds together."),
      }),
    )
    .max(16),
  holds: z.object({
    count,
    first: z
      .array(
        z.object({
          logHash: hash,
          transactionHash: hash,
          to: address,
          amount,
          until: unixSeconds.nullable().describe("Null during a pause."),
        }),
      )
      .max(20),
  }),
  isComplete: flag.describe("False if holds may be missing."),
  payments: z
    .array(z.object({ logHash: hash, asset: address, amount, at: unixSeconds }))
    .max(50)
    .describe("The newest ones."),
  announcements: z
    .array(z.object({ call: plainText(5_000), readyAt: unixSeconds }))
    .max(8)
    .optional()
    .describe("The owner's open announcements in full. A watch's report cuts long ones."),
  awaitingApproval: z
    .object({ count, late: count, first: z.array(waitingHold).max(5) })
    .optional()
    .describe(
      "The open holds that lack approvals, with the oldest ones. Absent for a basic guard.",
    ),
});

export const observedGuard = z.object({
  chainId,
  address,
  name: text.optional().describe("The name of its route in this trustee's own configuration."),
  watches: z
    .array(
      z.object({
        nodeId: text,
        state: z.enum(["counts", "does not count", "blind", "stale", "no watch", "no report"]),
        detail: text.describe("The reason for that state, in words. It may be empty."),
        heardAt: time.nullable(),
        report: watchReport
          .nullable()
          .describe("The last report. This node has verified none of it."),
      }),
    )
    .describe("One for each trustee."),
  statements: z
    .array(
      z.object({
        kind: z.enum(["paused", "unpaused", "refuted", "overdue", "announced"]),
        text,
        trustees: z.array(text).describe("The trustees that report it."),
      }),
    )
    .describe("The reports in words, without repetitions."),
  namedBy: z.array(text).optional().describe("The trustees whose routes or watches name it."),
  formerGuardians: z
    .array(z.object({ nodeId: text, guardian: address }))
    .optional()
    .describe(
      "Guardians that it still lists, of trustees that have left since this node's start. Absent if there are none.",
    ),
  approvals: z
    .object({
      required: guardianCount,
      able: z.array(text).describe("The trustees whose watches report that they can approve."),
      summary: text.describe("Who can approve and who cannot, in words."),
      waiting: z
        .array(z.object({ isLate: flag, text }))
        .describe(
          "Whose approvals the oldest waiting holds lack, as this trustee's own watch has read it.",
        ),
    })
    .optional()
    .describe("Absent unless the guard is known to require approvals."),
  funds: fundsReport.optional().describe("As this trustee's own observer has last read them."),
});
