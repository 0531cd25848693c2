import {
  charterToJson,
  type Evidence,
  evidenceOf,
  fieldsOf,
  listOf,
  nullable,
  parsedBy,
  parseJson,
  parseTxId,
  type ReadBy,
  readCharter,
  timeMs,
  wholeNumber,
} from "@quorate/core";
import { fieldsOfPart, readPart } from "@quorate/ledger";

/** An id's settle window, its deadline, and the day after which its votes are archived. */
export const CLOCKS = ["settle", "deadline", "day"] as const;
export type Clock = (typeof CLOCKS)[number];

/** For each clock a height. By the proposer's monotonic clock, all that began up to there have run out. */
export type Marks = Readonly<Record<Clock, number>>;
export const NO_MARKS: Marks = { settle: 0, deadline: 0, day: 0 };

/** Each part costs a signature, and each confirmed id up to 130 bytes. A forged frame has up to 90 kB. */
export const PAYLOAD_MAX = { votes: 2_000, parts: 200, evidence: 1, confirmed: 500 } as const;

/**
 * What a block holds. Votes and evidence bear their own signatures. The rest is the proposer's
 * word, and counts once f + 1 proposers have said it.
 */
const payload = fieldsOf({
  /** By the proposer's wall clock. It names the ledger's year, and must be right within a day. It ends no clock. */
  timeMs,
  parts: listOf(readPart, PAYLOAD_MAX.parts),
  evidence: listOf<Evidence>(evidenceOf, PAYLOAD_MAX.evidence),
  marks: fieldsOf({ settle: wholeNumber, deadline: wholeNumber, day: wholeNumber }),
  /** Claimed ids whose value the contract holds at a final block. */
  confirmed: listOf(parsedBy(parseTxId), PAYLOAD_MAX.confirmed),
  /** The next charter, once the contract holds it at a final block. */
  charter: nullable(readCharter),
});

export type Payload = ReadBy<typeof payload>;

export const parsePayload = (text: string) => parseJson(text, "the payload", payload);

/** In ASCII, so that its length is its bytes. */
export function formatPayload({ parts, charter, ...rest }: Payload): string {
  const json = { ...rest, parts: parts.map(({ part }) => fieldsOfPart(part)) };
  return JSON.stringify({ ...json, charter: charter && charterToJson(charter) }).replace(
    /[^ -~]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
