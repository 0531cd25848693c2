import { z } from "zod";
import { flag, text, txId, txStatus, value, whole } from "./fields.ts";
import { receipt } from "./refusals.ts";
import type { Api } from "./route.ts";

const error = "must be the number of an entry";
const digits = (input: unknown) => (/^\d{1,15}$/.test(String(input)) ? Number(input) : input);
const sequence = z.preprocess(digits, z.int({ error }).min(0, error));
const session = text
  .regex(/^\d{4}(:[A-Za-z0-9][A-Za-z0-9._:-]{0,127})?$/, "must be YEAR or YEAR:ID")
  .describe(
    "A shard by its year, or one transaction's part of it: `2027:tx-1`. Its entries may also hold other ids.",
  );
const from = sequence.optional().describe("The first entry. Default 0.");
const to = sequence.optional().describe("The entry after the last. Default: the certified size.");
const next = whole.nullable().describe("The next page's `from`. Null at the end.");
const event = z
  .looseObject({ seq: whole.optional() })
  .describe("An entry: see docs/operate/ledger.md.");

const READ = {
  method: "GET",
  access: "read",
  costly: true,
  refusals: ["LEDGER_OFF", "LEDGER_LACKS", "LEDGER_DAMAGED"],
} as const;
const OF_SESSION = { ...READ, params: z.object({ session }), query: z.object({ from, to }) };

/** The ledger's verification API, on each node and submitter that keeps the ledger. */
export const LEDGER_API = {
  title: "Quorate ledger",
  description: "Views of certified entries. They are the server's word: `quorate audit` verifies.",
  routes: {
    checkpoint: {
      method: "GET",
      access: "open",
      path: "/ledger/checkpoint",
      summary: "The newest certified checkpoint",
      answer: text,
      mediaType: "text/plain",
      refusals: ["LEDGER_OFF", "LEDGER_LACKS"],
    },
    file: {
      method: "GET",
      access: "read",
      path: "/ledger/:file",
      summary: "Any other file of the ledger. With `api.open`, it needs no token",
      description: "A node also gives a tile to a submitter that signs with its ledger key.",
      params: z.object({
        file: text.describe("`policy`, `manifest.jsonld` or `YEAR/tile/…`, with plain slashes."),
      }),
      answer: text,
      mediaType: "application/octet-stream",
      refusals: ["SIGNATURE_REFUSED", "LEDGER_OFF", "LEDGER_LACKS"],
    },
    events: {
      ...OF_SESSION,
      path: "/api/v1/sessions/:session/events",
      summary: "Entries, up to 1,000 at a time",
      answer: z.object({ events: z.array(event), next, checkpoint: text }),
    },
    live: {
      ...OF_SESSION,
      path: "/api/v1/sessions/:session/live",
      summary: "A WebSocket: the entries from `from` on, then each new one once it is certified",
      query: z.object({ from }),
      answer: z.union([
        z.object({ type: z.literal("checkpoint"), checkpoint: text }),
        z.object({ type: z.literal("event_committed"), session: text, event }),
      ]),
    },
    stateAt: {
      ...READ,
      path: "/api/v1/sessions/:session/state-at/:sequence",
      summary: "What the entries from `from` up to this one have decided. At most 32 MB of entries",
      params: z.object({ session, sequence }),
      query: z.object({ from }),
      answer: z.object({
        sequence: whole,
        root: text.describe("The root of the tree that ends with this entry, in base64."),
        transactions: z.array(
          z.object({
            txId,
            status: txStatus,
            value: value.nullable(),
            reason: text.nullable(),
            entry: whole,
          }),
        ),
        banned: z.array(text).describe("Peers that were banned in these entries."),
      }),
    },
    discardReceipts: {
      ...OF_SESSION,
      path: "/api/v1/sessions/:session/discard-receipts",
      summary: "Digests of receipts, with the receipts themselves while etcd holds them",
      answer: z.object({
        batches: z.array(z.object({ event, receipts: z.array(receipt).nullable() })),
        next,
      }),
    },
    proof: {
      ...READ,
      path: "/api/v1/transactions/:txId/proof",
      summary:
        "A c2sp.org/tlog-proof of the decision, if it is within 32 MB of entries before `to`",
      params: z.object({ txId }),
      query: z.object({ to }),
      answer: z.object({
        proof: text.describe("The proof file. Its line `extra` holds the entry."),
      }),
    },
    verifyChain: {
      ...READ,
      method: "POST",
      path: "/api/v1/audit/verify-chain",
      summary: "Whether up to 32 MB of stored entries fit the certified root",
      body: z.object({ session, from, to }),
      answer: z.object({ ok: flag, from: whole, to: whole, problem: text.nullable() }),
    },
  },
} as const satisfies Api;
