import { z } from "zod";
import { type Json, text, time, whole } from "../fields.ts";
import type { Route } from "../route.ts";

const openProposal = z.object({
  fingerprint: text.describe("The proposed charter's hash, which `quorate approve` takes."),
  epoch: whole,
  changes: z
    .array(text)
    .describe("How it differs from the charter in force. The wording may change."),
  unbans: z.array(text).describe("The trustees whose ban it would end."),
  approved: z.array(text).describe("The trustees whose signatures this node has verified."),
  missing: z.array(text).describe("The other trustees."),
  needed: whole.describe("How many trustees must approve it."),
  validUntil: time,
});
/** A proposed charter that can still come into force. */
export type OpenProposal = Json<typeof openProposal>;

export const PROPOSALS_ROUTE = {
  method: "GET",
  access: "read",
  path: "/v1/proposals",
  summary: "The open proposals of a new charter, with their approvals",
  description:
    "It leaves out a proposal that no trustee has approved, or that has expired by the node's clock.",
  costly: true,
  answer: z.object({ proposals: z.array(openProposal) }),
  refusals: ["STORE_UNAVAILABLE"],
} as const satisfies Route;
