import { z } from "zod";
import { flag, text, time } from "./fields.ts";
import type { Route } from "./route.ts";

// Fields and routes kept for clients of the pre-charter release. Each field is optional, because a
// client must also accept the responses of release 0.1.0, which lacks them.

const alwaysNull = z.null().optional().meta({ deprecated: true, description: "Always null." });

export const TRANSACTION_FIELDS = {
  policy: text.nullable().optional().describe("`rules.policy` of the transaction's charter."),
  profile: alwaysNull,
};

const nonTrustee = z.object({
  nodeId: text,
  peerId: text,
  addresses: z.array(text),
  version: text,
  since: time,
  draining: flag.describe("It was a trustee, and transactions of that epoch are still open."),
});

export const STATUS_FIELDS = {
  observers: z
    .array(nonTrustee)
    .optional()
    .describe(
      "Running nodes outside the charter, as they announce themselves. Unrelated to `quorate observe`.",
    ),
};

const lift = z.object({
  peerId: text,
  nodeId: text.nullable(),
  banReason: text,
  kind: z.literal("OPERATOR").describe("The trustees ended the ban by approving a charter."),
  by: text.describe("That charter, such as `charter 2`."),
  reason: text,
  liftedAt: text.describe("Empty, because a charter records no time."),
});

export const BAN_LIST_FIELDS = {
  lifts: z
    .array(lift)
    .optional()
    .describe("With `?lifts`: each trustee's latest ban, if it has been lifted."),
};

export const BAN_QUERY = z.object({
  lifts: text.optional().describe("With any value, or none: also list lifted bans."),
});

export const SENDER_FIELDS = { importedThroughBlock: alwaysNull, history: alwaysNull };

export const LIFT_ROUTE = {
  method: "POST",
  path: "/v1/bans/:peer/lift",
  summary: "Always refused: the trustees lift a ban together, with `quorate ban lift`",
  // The route changes nothing, so any token may call it and learn its replacement.
  access: "read",
  params: z.object({ peer: text }),
  answer: z.never().describe("Never sent."),
  refusals: ["CHARTER_NEEDED"],
} as const satisfies Route;
