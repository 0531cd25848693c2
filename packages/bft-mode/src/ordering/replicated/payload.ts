import {
  charterToJson,
  type Evidence,
  evidenceOf,
  fieldsOf,
  fieldsOfPart,
  listOf,
  nullable,
  optional,
  parsedBy,
  parseJson,
  parseTxId,
  type ReadBy,
  type Result,
  type Rules,
  readCharter,
  readPart,
  textLike,
  timeMs,
  wholeNumber,
} from "@quorate/core";
import { readAnchor, readDeliveries, readReceipts } from "./reports.ts";

/**
 * The three timers of an id: its settle window, its deadline, and the day after which its votes are
 * archived.
 */
export const CLOCKS = ["settle", "deadline", "day"] as const;
export type Clock = (typeof CLOCKS)[number];

/**
 * A block height for each kind of timer. All timers that started up to that height have ended on
 * the proposer's monotonic clock.
 */
export type Marks = Readonly<Record<Clock, number>>;
export const NO_MARKS: Marks = { settle: 0, deadline: 0, day: 0 };

/**
 * Maximum entries in a block's payload. Each part (the votes under one signature) costs a signature
 * check, each confirmed id takes up to 130 bytes, and evidence of a forged message takes up to 90
 * kB.
 */
export const PAYLOAD_MAX = {
  votes: 2_000,
  parts: 200,
  evidence: 1,
  confirmed: 500,
  expired: 100,
  via: 32,
} as const;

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
  parts: listOf(readPart, PAYLOAD_MAX.parts),
  evidence: listOf<Evidence>(evidenceOf, PAYLOAD_MAX.evidence),
  marks: fieldsOf({ settle: wholeNumber, deadline: wholeNumber, day: wholeNumber }),
  /** Decided ids whose value the proposer has seen in the contract at a final block. */
  confirmed: listOf(parsedBy(parseTxId), PAYLOAD_MAX.confirmed),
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

const READERS = {
  1: fieldsOf(VERSION_1),
  2: fieldsOf(VERSION_2),
  3: fieldsOf(VERSION_2),
  /**
   * The reader for a block that restarts the consensus log, which is the only version 1 block that
   * may list intermediate charters (`via`). Release 0.1.0 ignores that field in any other block.
   */
  restart: fieldsOf({ ...VERSION_1, via }),
};

export type Payload = ReadBy<(typeof READERS)[1]> & Partial<ReadBy<(typeof READERS)[2]>>;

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
export function formatPayload({ parts, charter, ...rest }: Payload): string {
  const json = {
    ...rest,
    via: rest.via?.map(charterToJson),
    parts: parts.map(({ part }) => fieldsOfPart(part)),
  };
  return JSON.stringify({ ...json, charter: charter && charterToJson(charter) }).replace(
    /[^ -~]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
