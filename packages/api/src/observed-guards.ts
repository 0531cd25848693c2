import { z } from "zod";
import { decimal, flag, text, time, whole } from "./fields.ts";
import { address, chainId, plainText } from "./observed-routes.ts";

const hash = text.regex(/^0x[0-9a-f]{64}$/);
const count = whole.min(0).max(2 ** 32);
/** Up to the year 9999, so that each is a date. */
const unixSeconds = whole.min(0).max(253_402_300_799);

/** How many there are, and the oldest of them. */
const sample = <Item extends z.ZodType>(item: Item) =>
  z.object({ count, first: z.array(item).max(3) });

/** What a watch tells its node, and a node the other nodes. It names no endpoint. */
export const watchReport = z.object({
  chainId,
  guard: address,
  guardian: address.nullable().describe("The account that this watch pauses with."),
  // No enum, so that a later release can add a reason.
  lapses: z
    .array(text.regex(/^[a-z]{1,12}$/))
    .max(8)
    .describe(
      "Why it does not count: stopped, source, destination, behind, unarmed, funds. Empty if it counts.",
    ),
  isBlind: flag.describe("It would not see a theft."),
  isPaused: flag.nullable().describe("Null until it has read the guard."),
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
  announcements: sample(z.object({ call: plainText(160), readyAt: unixSeconds })).describe(
    "The owner's open announcements. `readyAt` is in seconds since the Unix epoch.",
  ),
});

const amount = z.object({
  units: decimal.max(90).describe("In the asset's smallest unit."),
  text: plainText(150).describe("For people, with the token's own decimals and symbol."),
});

/** What an observer tells its own node of a guard's money. Times are in seconds since the Unix epoch. */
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
});

export const observedGuard = z.object({
  chainId,
  address,
  watches: z
    .array(
      z.object({
        nodeId: text,
        state: z.enum(["counts", "does not count", "blind", "stale", "no watch", "no report"]),
        detail: text.describe("The reason for that state, in words. It may be empty."),
        heardAt: time.nullable(),
        report: watchReport.nullable().describe("The last one. This node has verified none of it."),
      }),
    )
    .describe("One for each trustee."),
  statements: z
    .array(
      z.object({
        kind: z.enum(["paused", "unpaused", "refuted", "overdue", "announced"]),
        text,
        trustees: z.array(text).describe("Who says so."),
      }),
    )
    .describe("The reports in words, without repetitions."),
  funds: fundsReport.optional().describe("As this trustee's own observer has last read them."),
});
