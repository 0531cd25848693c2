import { z } from "zod";
import { diagnosis, flag, type Json, receiptReason, text, value, whole } from "./fields.ts";

interface Row {
  readonly status: number;
  /** The error message. The server fills in placeholders of the form `{name}`. */
  readonly message: string;
  /** The error code in the response. Defaults to this entry's key in the table. */
  readonly code?: string;
  /** If this error refuses a vote, the reason to put in the node's signed receipt. */
  readonly reason?: Json<typeof receiptReason>;
  /** A description for the OpenAPI document, if the message alone does not explain the error. */
  readonly about?: string;
}

/** Builds an error definition whose whole message is supplied by the failed check or server. */
const detailed = (status: number, about: string) => ({ status, message: "{why}", about }) as const;

const ANY_ROUTE = {
  INVALID_REQUEST: detailed(400, "the request is not well-formed HTTP"),
  INVALID_URL: { status: 400, message: "the URL is not well encoded" },
  INVALID_JSON: { status: 400, message: "the request body {problem}" },
  PATH_INVALID: detailed(400, "an id in the path is malformed"),
  QUERY_INVALID: detailed(400, "a query parameter is wrong, or given twice"),
  BODY_INVALID: detailed(400, "a field of the body is missing or wrong"),
  TOKEN_MISSING: {
    status: 401,
    message:
      "this needs a token (authorization: Bearer …), also on loopback; `quorate token create` makes one",
  },
  TOKEN_UNKNOWN: { status: 401, message: "this token is not known here (any more)" },
  TOKENS_UNUSABLE: {
    status: 503,
    message: "every token is refused until the server's token file is repaired: {why}",
  },
  ROLE_MISSING: {
    status: 403,
    message: "this needs a token with the role {needed}; {name} has {role}",
  },
  NOT_FOUND: { status: 404, message: "there is no such route" },
  REQUEST_TIMEOUT: {
    status: 408,
    message: "the request did not arrive in full within {seconds} s; send it again",
  },
  BODY_TOO_LARGE: { status: 413, message: "the request body is larger than {bytes} bytes" },
  URL_TOO_LONG: { status: 414, message: "a part of the path is longer than {max} characters" },
  UNSUPPORTED_MEDIA_TYPE: { status: 415, message: "the request body must be application/json" },
  RATE_LIMITED: {
    status: 429,
    message: "more than {max} requests a second by one caller; wait a second",
  },
  HEADERS_TOO_LARGE: {
    status: 431,
    message: "the URL and the headers are larger than {bytes} bytes together",
  },
  INTERNAL: { status: 500, message: "internal error" },
  STARTING: detailed(503, "the process still waits for a server; the message names it"),
  STOPPING: { status: 503, message: "the server is stopping" },
  TOO_MANY_CONNECTIONS: {
    status: 503,
    message:
      "this caller already has requests in progress on {max} connections; retry in a second, with fewer at once",
  },
} as const satisfies Record<string, Row>;

const VOTES = {
  TX_ID_INVALID: { ...detailed(400, "the transaction id is malformed"), reason: "malformed" },
  VALUE_INVALID: {
    ...detailed(400, "the value is malformed, or too wide for the cluster"),
    reason: "malformed",
  },
  FIELD_UNKNOWN: {
    status: 400,
    code: "BODY_INVALID",
    reason: "malformed",
    message:
      "the vote has the unknown field {field}, which would be neither signed nor stored: send only txId and value",
  },
  NOT_A_TRUSTEE: {
    ...detailed(403, "this node is no trustee of the transaction's epoch"),
    reason: "not_a_trustee",
  },
  UNKNOWN_TRUSTEE: {
    ...detailed(403, "the vote was signed, but the transaction opened under other trustees"),
    code: "NOT_A_TRUSTEE",
    reason: "unknown_trustee",
  },
  BANNED: {
    status: 403,
    reason: "trustee_banned",
    message:
      "this trustee is banned: see `quorate bans`. A ban for a minority vote ends with `quorate ban lift`",
  },
  EQUIVOCATION: {
    status: 409,
    reason: "equivocation",
    message: "another value by this trustee is recorded for {txId}",
  },
  ALREADY_VOTED: {
    status: 409,
    reason: "already_voted",
    message: "this trustee has voted {value} for {txId}; a second value would be a double vote",
  },
  ID_OF_QUESTION: {
    status: 409,
    reason: "already_voted",
    message:
      "{txId} is an attempt of the question {name}, on which only the node votes: give the value with quorate ask, or PUT /v1/questions/{name}",
  },
  NAME_OF_QUESTION: {
    status: 409,
    code: "ID_OF_QUESTION",
    reason: "already_voted",
    message:
      "{name} is the name of a question, and a plain vote could give it a second result: give the value with quorate ask, or PUT /v1/questions/{name}",
  },
  WRONG_EPOCH: { status: 409, reason: "wrong_epoch", message: "{txId} belongs to another epoch" },
  ARCHIVED: {
    status: 410,
    code: "TX_ARCHIVED",
    reason: "archived",
    message:
      "{txId} was decided long ago and its votes are archived, or belongs to a migrated cluster; an id is used once",
  },
  OUTVOTED_UNSIGNED: {
    status: 409,
    code: "OUTVOTED",
    reason: "archived",
    message:
      "{txId} is decided with {result}, and not with this vote's {value}, which was not signed. Find out which value is wrong",
  },
  QUEUE_FULL: {
    status: 503,
    reason: "queue_full",
    message: "too many votes wait to be recorded; try again later",
  },
  OVERLOADED: {
    status: 503,
    reason: "overloaded",
    message:
      "this node is overloaded and has not cast the vote; repeat it after the time in Retry-After",
  },
  QUOTA: {
    status: 503,
    reason: "quota",
    message:
      "this trustee has opened {quota} ids that still wait for other trustees; its vote on {txId} is signed, and counts once others vote on it: retry later with the same value",
  },
  JOURNAL_FAILED: {
    status: 503,
    reason: "journal_failed",
    message: "the vote journal can't be written; nothing was signed",
  },
  REJOINING: {
    status: 503,
    code: "STARTING",
    reason: "stopped",
    message:
      "this node has yet to join the trustees' log, and has not cast the vote: see `quorate status`",
  },
  UNCHECKED: {
    status: 503,
    code: "CHAIN_UNSURE",
    reason: "stopped",
    message:
      "this node can't tell now whether {txId} was used before; try again later, or see `quorate status`",
  },
  STOPPED: { status: 503, reason: "stopped", message: "this node is shutting down" },
} as const satisfies Record<string, Row>;

const NODE = {
  TX_UNKNOWN: { status: 404, message: "no trustee has voted on {txId}" },
  EVIDENCE_UNKNOWN: { status: 404, message: "no violation {id} is recorded" },
  NO_SUBMITTER: { status: 404, message: "no submitter is configured here" },
  TX_ABORTED: {
    status: 409,
    message: "{txId} is aborted ({why}); once that is final, use a new id",
  },
  OUTVOTED: {
    status: 409,
    message:
      "{txId} is decided with {result}, and not with this vote's {value}, which is recorded as dissent. Find out which value is wrong, and see `quorate bans`",
  },
  EVIDENCE_UNPROVEN: { status: 409, message: "{id} can't be exported: {why}" },
  TX_ARCHIVED: { status: 410, message: "{txId} is archived; {outcome}" },
  STORE_UNAVAILABLE: { status: 503, message: "etcd does not answer; try again later" },
  TOO_MANY_LISTENERS: { status: 503, message: "too many listen to events; close one of them" },
  SUBMITTER_UNAVAILABLE: detailed(503, "the submitter does not answer this node, or refuses it"),
} as const satisfies Record<string, Row>;

const QUESTIONS = {
  NAME_INVALID: detailed(400, "the question's name is malformed, or too long"),
  QUESTION_UNKNOWN: {
    status: 404,
    message:
      "this node has not been asked {name}: check the name, or give a value with quorate ask or PUT /v1/questions/{name}",
  },
  VALUE_GIVEN: {
    status: 409,
    code: "ALREADY_VOTED",
    message:
      'this trustee has given {value} for {name}, so {wanted} was not stored. If that is a correction, run "quorate ask {name} {wanted} --replace", or send it with "replaces": "{value}"',
  },
  NAME_USED: detailed(409, "the name is a used id, or would be confused with one"),
  NAME_UNCHECKED: detailed(503, "the node can't tell now whether the name has another meaning"),
  ATTEMPT_INVALID: {
    status: 409,
    message:
      'a value no longer names an attempt, so nothing was stored. To correct a value, run "quorate ask {name} VALUE --replace", or send the old one in "replaces". To keep it against a dissenter, run "quorate questions confirm {name}", or POST /v1/questions/{name}/confirm',
  },
  NOT_DISPUTED: {
    status: 409,
    message:
      '{name} is {state}, and only a disputed question can be confirmed: nothing was stored. See "quorate status {name}"',
  },
  QUESTIONS_FULL: {
    status: 503,
    message:
      "{max} questions are waiting or disputed at this node, so {name} was not stored: withdraw some, or raise questions.openMax",
  },
  QUESTIONS_UNAVAILABLE: detailed(503, "the node can't read or write its file of questions"),
} as const satisfies Record<string, Row>;

const DOCUMENTS = {
  UPLOAD_INCOMPLETE: {
    status: 409,
    message:
      "the node has {has} bytes of this upload, and the request needs {needs}: send the file again from its start",
  },
  DOCUMENT_TOO_LARGE: {
    status: 413,
    message: "a file may have at most {bytes} bytes, so the upload was dropped: split the file",
  },
  DOCUMENT_INVALID: detailed(400, "the file can't give a value; the message names each bad line"),
  DOCUMENT_PENDING: detailed(
    503,
    "the node is reading, fetching or comparing; the message has its progress. Repeat the request",
  ),
  DOCUMENT_MISSING: detailed(404, "the node lacks the document, and can't fetch it from a peer"),
  DOCUMENTS_UNAVAILABLE: detailed(503, "the node's store of documents fails, or is too busy"),
  RESULT_UNKNOWN: {
    status: 404,
    message:
      "this node knows no final result of {name}, and serves its document only then: see quorate status {name}",
  },
  NOT_A_LIST: {
    status: 409,
    message: "the result of {name} is a document, and has no rows: read it as a whole",
  },
  ROW_UNKNOWN: { status: 404, message: "the list of {name} has no row with the key {key}" },
} as const satisfies Record<string, Row>;

const FEED = {
  CURSOR_INVALID: {
    status: 400,
    message:
      "`after` is not a cursor of the outcome feed: pass an entry's `cursor` unchanged, or omit `after` to read from the start",
  },
  CURSOR_FOREIGN: {
    status: 409,
    message:
      "this cursor belongs to another node's feed: ask that node, or read from the start and skip the outcomes whose key and kind you have stored",
  },
  CURSOR_OUTDATED: {
    status: 410,
    message:
      "this node's feed was rebuilt or restored after it gave out this cursor: read from the start, and skip the outcomes whose key and kind you have stored",
  },
  NOT_LOST: { status: 404, message: "no lost result has the key {key}, so nothing was dropped" },
  LOST_UNAVAILABLE: detailed(503, "the node can't read or write its list of lost results"),
  FEED_UNAVAILABLE: detailed(
    503,
    "the node can't read the file of its outcome feed, or has too many readers",
  ),
} as const satisfies Record<string, Row>;

const SUBMITTER = {
  NEVER_QUEUED: {
    status: 404,
    code: "TX_UNKNOWN",
    message: "{txId} was never queued for the chain",
  },
  NOT_CERTIFIED: {
    status: 404,
    message:
      "trustees have signed nothing about {txId} yet, or retention.deliveriesMs has removed it",
  },
  SENDER_UNKNOWN: {
    status: 404,
    message:
      "{address} has never led on chain {chainId}: there is nothing to freeze or unfreeze yet",
  },
  NOT_QUARANTINED: {
    status: 409,
    message: "{txId} is {state}; only what is QUARANTINED can be retried",
  },
  NOT_FROZEN: {
    status: 409,
    message:
      "the next nonce is lowered only while the sender is frozen: quorate submissions freeze --reason TEXT",
  },
  NONCE_USED: {
    status: 409,
    message:
      "the next nonce stays {next}: the chain knows the nonces below {floor}, and others have transactions that were signed",
  },
  CHAIN_UNSURE: { status: 503, message: "nothing was changed: {why}" },
} as const satisfies Record<string, Row>;

const POSTGRES = {
  POSTGRES_REFUSED: detailed(500, "PostgreSQL refused the statement"),
  POSTGRES_CORRUPT: detailed(500, "PostgreSQL holds a row that can't be read"),
  POSTGRES_SCHEMA: detailed(
    500,
    "PostgreSQL has a different schema from the one that this version needs",
  ),
  POSTGRES_UNAVAILABLE: detailed(503, "PostgreSQL can't be reached"),
  POSTGRES_TIMEOUT: detailed(503, "PostgreSQL did not answer in time"),
  POSTGRES_NO_SPACE: detailed(503, "PostgreSQL's disk is full"),
} as const satisfies Record<string, Row>;

const LEDGER = {
  LEDGER_LACKS: { status: 404, message: "the ledger has no {what}" },
  LEDGER_OFF: {
    status: 404,
    message: "the ledger is off here. To turn it on, see: quorate docs ledger#turn-it-on",
  },
  SIGNATURE_REFUSED: { status: 401, message: "the submitter's signature is refused: {why}" },
  LEDGER_DAMAGED: { status: 500, message: "this copy of the ledger is damaged at entry {entry}" },
} as const;

const TABLE = {
  ...ANY_ROUTE,
  ...VOTES,
  ...NODE,
  ...QUESTIONS,
  ...DOCUMENTS,
  ...FEED,
  ...SUBMITTER,
  ...POSTGRES,
  ...LEDGER,
};
export type RefusalName = keyof typeof TABLE;

/**
 * Every error response of the node's and the submitter's API. Both the servers' responses and the
 * OpenAPI documents are generated from this table.
 */
export const REFUSALS: Readonly<Record<RefusalName, Row>> = TABLE;

const namesOf = (rows: Partial<typeof TABLE>) => Object.keys(rows) as readonly RefusalName[];
export const ANY_ROUTE_REFUSALS = namesOf(ANY_ROUTE);
export const VOTE_REFUSALS = [
  ...namesOf(VOTES),
  "TX_ABORTED",
  "OUTVOTED",
  "STORE_UNAVAILABLE",
] as const;
export const POSTGRES_REFUSALS = namesOf(POSTGRES);

/** The value of the Retry-After header with TOO_MANY_CONNECTIONS, and its minimum with OVERLOADED. */
export const RETRY_AFTER_SECONDS = 1;

export const codeOf = (name: RefusalName): string => REFUSALS[name].code ?? name;

export const receipt = z
  .object({
    clusterId: text,
    nodeId: text.describe("The node that refused the messages."),
    peerId: text,
    sequence: whole,
    runStartedAtMs: whole,
    issuedAtMs: whole,
    reason: text.describe(`One of ${receiptReason.options.join(", ")}.`),
    count: whole.min(1).describe("The number of refused messages that the receipt covers."),
    firstAtMs: whole,
    lastAtMs: whole,
    messageHash: text.describe("BLAKE3 of the refused bytes, base64."),
    txId: text.nullable(),
    voter: text.nullable(),
    author: text.nullable(),
    forwarder: text.nullable(),
    signature: text,
  })
  .describe("A refusal that a node has signed.");
export type Receipt = Json<typeof receipt>;

export const verifiedReceipt = receipt.extend({
  verified: flag.describe("A known trustee has signed it."),
});
export type ReceiptView = Json<typeof verifiedReceipt>;

/** The body of every refusal. Only a refused vote has a receipt, and only STARTING a diagnosis. */
export const errorBody = z.object({
  error: z.object({
    code: text,
    message: text,
    diagnosis,
    receipt: receipt.nullable().optional(),
    given: value
      .optional()
      .describe("Only if a question has another value: that value, which a correction `replaces`."),
  }),
});
export type ErrorBody = Json<typeof errorBody>;

/**
 * A server's refusal. It is a plain value and not an Error, so that a flood of bad requests does
 * not capture a stack trace for each.
 */
export class Refusal {
  readonly status: number;
  readonly body: ErrorBody;
  readonly reason: Row["reason"];
  constructor(status: number, body: ErrorBody, reason?: Row["reason"]) {
    this.status = status;
    this.body = body;
    this.reason = reason;
  }
}

type Blanks<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | Blanks<Rest>
  : never;
type Fillings<Name extends string> = [Name] extends [never]
  ? []
  : [Readonly<Record<Name, string | number | bigint>>];

/**
 * Builds the error response with this name in `REFUSALS`, and fills in its message's placeholders.
 */
export function refuse<Name extends RefusalName>(
  name: Name,
  ...fillings: Fillings<Blanks<(typeof TABLE)[Name]["message"]>>
): Refusal;
export function refuse(name: RefusalName, filling: Record<string, unknown> = {}): Refusal {
  const row = REFUSALS[name];
  const message = row.message.replace(/\{(\w+)\}/g, (_, blank: string) => String(filling[blank]));
  return new Refusal(row.status, { error: { code: codeOf(name), message } }, row.reason);
}
