import {
  charterToJson,
  type Evidence,
  evidenceOf,
  fieldsOf,
  fieldsOfPart,
  LIMITS,
  listOf,
  nullable,
  ok,
  optional,
  parsedBy,
  parseJson,
  parseTxId,
  type ReadBy,
  type Reader,
  type Result,
  type Rules,
  readCharter,
  readPart,
  textLike,
  timeMs,
} from "@quorate/core";
import { NO_MARKS, readMarks } from "./clocks.ts";
import {
  confirmationIn,
  partIn,
  readTable,
  tabulateConfirmations,
  tabulateParts,
} from "./payload-tables.ts";
import { readAnchor, readDeliveries, readReceipts } from "./reports.ts";
import {
  CONFIRMED_MAX,
  readTimerReport,
  type SignedReports,
  signsReports,
} from "./signed-reports.ts";

/**
 * Maximum entries in a block's payload. Each part (the votes under one signature) costs a signature
 * check, each confirmed id takes up to 130 bytes, and evidence of a forged message takes up to 90
 * kB. There is room for one frame interval of a hundred trustees at 300 ids a second.
 */
export const PAYLOAD_MAX = {
  votes: 12_000,
  parts: 400,
  evidence: 1,
  /** In one trustee's report. */
  confirmed: CONFIRMED_MAX,
  expired: 100,
  via: 32,
} as const;

export type PayloadLimits = Readonly<Record<keyof typeof PAYLOAD_MAX, number>>;

/** Blocks are not paced before rules version 3, and are smaller. */
export function payloadLimitsOf(rules: Pick<Rules, "version">): PayloadLimits {
  if (signsReports(rules)) return PAYLOAD_MAX;
  return {
    ...PAYLOAD_MAX,
    votes: Math.min(PAYLOAD_MAX.votes, 2_000),
    parts: Math.min(PAYLOAD_MAX.parts, 200),
    confirmed: Math.min(PAYLOAD_MAX.confirmed, 500),
  };
}

const MAX_IN_1 = payloadLimitsOf({ version: 1 });

/**
 * A block's payload under rules version 1. Votes and evidence carry their own signatures. The ended
 * timers (`marks`), confirmations and charter are the proposer's own reports, and take effect only
 * once enough proposers (at least f + 1) agree.
 */
const VERSION_1 = {
  /**
   * The proposer's wall-clock time, which must be accurate to within a day. It selects the ledger's
   * year, and is never used to expire a timer.
   */
  timeMs,
  parts: listOf(readPart, MAX_IN_1.parts),
  evidence: listOf<Evidence>(evidenceOf, PAYLOAD_MAX.evidence),
  marks: readMarks,
  /** Decided ids whose value the proposer has seen in the contract at a final block. */
  confirmed: listOf(parsedBy(parseTxId), MAX_IN_1.confirmed),
  /** The next charter, once the contract holds it at a final block. */
  charter: nullable(readCharter),
};

/** The payload fields that rules version 2 adds. A proposer omits those that are empty. */
const ADDED_IN_2 = {
  /** Decided ids whose results can no longer be delivered to the chain. */
  expired: optional(listOf(parsedBy(parseTxId), PAYLOAD_MAX.expired)),
  /** The hash of the state after the parent block. */
  state: optional(textLike(/^[0-9a-f]{64}$/, "a hash")),
  /** The chain transactions that recorded the first ids of `confirmed`. */
  deliveries: optional(readDeliveries),
  /** The proposer's own signed receipts for messages that it refused. */
  receipts: optional(readReceipts),
  /** A ledger checkpoint that the proposer has seen anchored in the contract at a final block. */
  anchor: optional(readAnchor),
};

/**
 * The intermediate charters between the consensus log's current charter and the payload's
 * `charter`.
 */
const via = optional(listOf(readCharter, PAYLOAD_MAX.via));

const VERSION_2 = { ...VERSION_1, via, ...ADDED_IN_2 };

/**
 * A block's payload. From rules version 3 on it has `signed`, which replaces `marks`, `confirmed`
 * and `deliveries`. Those are then empty.
 */
export type Payload = Fields<typeof VERSION_1> &
  Partial<Fields<typeof VERSION_2>> & { readonly signed?: SignedReports | undefined };

type Fields<Readers> = { readonly [Name in keyof Readers]: ReadBy<Readers[Name]> };

const readTables = fieldsOf({ pairs: readTable, recorded: readTable });

const readVersion3: Reader<Payload> = (input, at) => {
  const tables = readTables(input, at);
  if (!tables.ok) return tables;
  const { marks: _, confirmed: __, deliveries: ___, ...unchanged } = VERSION_2;
  const read = fieldsOf({
    ...unchanged,
    parts: listOf(partIn(tables.value.pairs), PAYLOAD_MAX.parts),
    timers: listOf(readTimerReport, LIMITS.trusteesMax),
    confirmations: listOf(confirmationIn(tables.value.recorded), LIMITS.trusteesMax),
  })(input, at);
  if (!read.ok) return read;
  const { timers, confirmations, ...rest } = read.value;
  return ok({ ...rest, marks: NO_MARKS, confirmed: [], signed: { timers, confirmations } });
};

const READERS = {
  1: fieldsOf(VERSION_1),
  2: fieldsOf(VERSION_2),
  3: readVersion3,
  /**
   * The reader for a block that restarts the consensus log, which is the only version 1 block that
   * may list intermediate charters (`via`). Release 0.1.0 ignores that field in any other block.
   */
  restart: fieldsOf({ ...VERSION_1, via }),
};

/**
 * Parses a block's payload.
 * @param version the rules version in force before the block. Fields of later versions are ignored
 */
export function parsePayload(text: string, version: Rules["version"] = 1): Result<Payload, string> {
  const read = parseJson<Payload>(text, "the payload", READERS[version]);
  const restarts = version === 1 && read.ok && read.value.charter?.charter.restart !== undefined;
  return restarts ? parseJson<Payload>(text, "the payload", READERS.restart) : read;
}

/** Encodes a payload as ASCII-only JSON, so that its length equals its size in bytes. */
export function formatPayload(payload: Payload): string {
  const { charter, via, parts, signed, marks, confirmed, deliveries, ...rest } = payload;
  const votes = parts.map(({ part }) => part);
  const entries =
    signed === undefined
      ? { parts: votes.map(fieldsOfPart), marks, confirmed, deliveries }
      : {
          ...tabulateParts(votes),
          timers: signed.timers,
          ...tabulateConfirmations(signed.confirmations),
        };
  const json = { ...rest, via: via?.map(charterToJson), ...entries };
  return JSON.stringify({ ...json, charter: charter && charterToJson(charter) }).replace(
    /[^ -~]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
