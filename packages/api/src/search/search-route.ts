import { z } from "zod";
import { flag, type Json, limit, text, txStatus, value } from "../fields.ts";
import { outcomeEntry } from "../outcomes.ts";
import type { Route } from "../route.ts";

const TEXT_LENGTH = "must have 1 to 200 characters";

const match = outcomeEntry.pick({ txId: true, key: true, chain: true, reason: true }).extend({
  matchedBy: z
    .enum(["id", "key", "chainTransaction", "part"])
    .describe("What the text is: the id, its key, the hash that recorded it, or a part of the id."),
  status: txStatus.nullable().describe("Null for an archived id whose outcome is not verified."),
  value: value.nullable().describe("Null unless the node has read it from the contract."),
});
/** An id that a search has found. */
export type SearchMatch = Json<typeof match>;

const searchResult = z.object({
  matches: z.array(match).describe("Exact matches first."),
  more: flag.describe("There are more matches than `limit`."),
  gaps: z.array(text).describe("Why the matches may be incomplete or misleading."),
});
export type SearchResult = Json<typeof searchResult>;

export const SEARCH_ROUTE = {
  method: "GET",
  access: "read",
  path: "/v1/search",
  summary:
    "Find ids by an id, a question's name, a key, a chain transaction's hash, or a part of an id",
  description:
    "A part is found only among the ids in the node's memory. The others are found at any age. Do not pay from this answer: read the outcome feed.",
  costly: true,
  query: z.object({
    text: z.string(TEXT_LENGTH).trim().min(1, TEXT_LENGTH).max(200, TEXT_LENGTH),
    limit: limit(50, 1_000),
  }),
  answer: searchResult,
} as const satisfies Route;
