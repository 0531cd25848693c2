import {
  charterToJson,
  type Evidence,
  evidenceOf,
  fieldsOf,
  listOf,
  nullable,
  optional,
  parsedBy,
  parseJson,
  parseTxId,
  type ReadBy,
  readCharter,
  type Result,
  type Rules,
  textLike,
  timeMs,
  wholeNumber,
} from "@quorate/core";
import { fieldsOfPart, readPart } from "@quorate/ledger";
import { readAnchor, readDeliveries, readReceipts } from "./reports.ts";

/** An id's settle window, its deadline, and the day after which its votes are archived. */
export const CLOCKS = ["settle", "deadline", "day"] as const;
export type Clock = (typeof CLOCKS)[number];

/** For each clock a height. By the proposer's monotonic clock, all that began up to there have run out. */
export type Marks = Readonly<Record<Clock, number>>;
export const NO_MARKS: Marks = { settle: 0, deadline: 0, day: 0 };

/** Each part costs a signature, and each confirmed id up to 130 bytes. A forged frame has up to 90 kB. */
export const PAYLOAD_MAX = {
  votes: 2_000,
  parts: 200,
  evidence: 1,
  confirmed: 500,
  expired: 100,
  via: 32,
} as const;

/**
 * What a block holds. Votes and evidence bear their own signatures. The rest is the proposer's
 * word, and counts once f + 1 proposers have said it.
 */
const VERSION_1 = {
  /** By the proposer's wall clock. It names the ledger's year, and must be right within a day. It ends no clock. */
  timeMs,
  parts: listOf(readPart, PAYLOAD_MAX.parts),
  evidence: listOf<Evidence>(evidenceOf, PAYLOAD_MAX.evidence),
  marks: fieldsOf({ settle: wholeNumber, deadline: wholeNumber, day: wholeNumber }),
  /** Claimed ids whose value the contract holds at a final block. */
  confirmed: listOf(parsedBy(parseTxId), PAYLOAD_MAX.confirmed),
  /** The next charter, once the contract holds it at a final block. */
  charter: nullable(readCharter),
};

/** What version 2 of the rules adds. A proposer leaves out a field that says nothing. */
const ADDED_IN_2 = {
  /** Claimed ids that can't be paid any more. */
  expired: optional(listOf(parsedBy(parseTxId), PAYLOAD_MAX.expired)),
  /** The hash of the state after the parent block. */
  state: optional(textLike(/^[0-9a-f]{64}$/, "a hash")),
  /** The chain transactions that recorded the first ids of `confirmed`. */
  deliveries: optional(readDeliveries),
  /** The proposer's own signed refusals. */
  receipts: optional(readReceipts),
  /** An anchor of the ledger that the contract holds at a final block. */
  anchor: optional(readAnchor),
};

/** The charters between the log's and `charter`. */
const via = optional(listOf(readCharter, PAYLOAD_MAX.via));

const READERS = {
  1: fieldsOf(VERSION_1),
  2: fieldsOf({ ...VERSION_1, via, ...ADDED_IN_2 }),
  /** The only block of version 1 with `via`. In any other, release 0.1.0 overlooks such a field. */
  restart: fieldsOf({ ...VERSION_1, via }),
};

export type Payload = ReadBy<(typeof READERS)[1]> & Partial<ReadBy<(typeof READERS)[2]>>;

/** @param version of the rules in force before the block. Fields of later versions are not read */
export function parsePayload(text: string, version: Rules["version"] = 1): Result<Payload, string> {
  const read = parseJson<Payload>(text, "the payload", READERS[version]);
  const restarts = version === 1 && read.ok && read.value.charter?.charter.restart !== undefined;
  return restarts ? parseJson<Payload>(text, "the payload", READERS.restart) : read;
}

/** In ASCII, so that its length is its bytes. */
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
