import { charterJson } from "../charter/charter-file.ts";
import type { Evidence } from "../evidence/evidence.ts";
import { parseClusterId, parseNodeId, parsePeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import {
  chosenBy,
  fieldsOf,
  isRecord,
  listOf,
  nullable,
  objectOf,
  parsedBy,
  parseJson,
  publicKeyHex,
  type ReadBy,
  type Reader,
  refined,
  textLike,
  timeMs,
  wholeNumber,
  wordOf,
} from "../strict-json.ts";
import { VIOLATION_TYPES, type ViolationType } from "../evidence/violation.ts";
import { TX_STATUSES } from "../tally/vote-fsm.ts";
import { isoTime, type VoteJson, voteFromJson, voteToJson } from "../vote/vote-json.ts";
import { nodeIds, recordJson } from "../tally/record-json.ts";

export const EVIDENCE_FORMAT = "quorate-evidence/2";

/**
 * Maximum charters in an evidence file. Two votes may belong to two epochs, and the exporting node
 * may appear only in a third.
 */
const CHARTERS_MAX = 3;

/** The id's voting state (tally), as the exporting node read it at one revision. */
export type TallyJson = ReadBy<typeof tally>;

/** An exported file's content, in the order of its keys. */
export type EvidenceFile = ReadBy<typeof evidenceFile>;

/** The canonical text of an evidence file, with or without its signature. */
export function canonicalText(content: EvidenceFile | Omit<EvidenceFile, "signature">): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}

/**
 * Parses an evidence file, which must be in canonical form byte for byte. Only ASCII is allowed, so
 * that no string has a second encoding.
 */
export function readCanonical(bytes: Uint8Array): Result<EvidenceFile, string> {
  if (bytes.length > LIMITS.evidenceFileBytesMax)
    return err(`the file is larger than ${LIMITS.evidenceFileBytesMax} bytes`);
  const text = asciiOf(bytes);
  if (text === null) return err("the file is not ASCII text");
  const file = parseJson(text, "the file", evidenceFile);
  if (!file.ok) return file;
  // Comparing with the canonical text detects duplicate keys, extra whitespace, and other spellings
  // of a number, string or time.
  return canonicalText(file.value) === text
    ? file
    : err("the file is not in canonical form: it was changed or reformatted");
}

function asciiOf(bytes: Uint8Array): string | null {
  // Convert in chunks, because a function call accepts only a limited number of arguments.
  const pieces: string[] = [];
  for (let at = 0; at < bytes.length; at += 4_096) {
    const piece = bytes.subarray(at, at + 4_096);
    if (piece.some((byte) => byte > 0x7e)) return null;
    pieces.push(String.fromCharCode(...piece));
  }
  return pieces.join("");
}

const base64Of = (bytesMax: number): Reader<string> =>
  textLike(
    new RegExp(`^[A-Za-z0-9+/]{0,${Math.ceil((4 * bytesMax) / 3)}}={0,2}$`),
    `base64 of at most ${bytesMax} bytes`,
  );
const DIGITS = textLike(/^(?:0|[1-9][0-9]{0,18})$/, "a number in decimal digits");
// Free text. Only the limit on the file's size bounds its length.
const PRINTABLE = textLike(/^[ -~]*$/, "printable text");

const nodeId = parsedBy(parseNodeId);
const peerId = parsedBy(parsePeerId);

const time: Reader<string> = (input, at) => {
  const ms = typeof input === "string" ? Date.parse(input) : Number.NaN;
  return typeof input === "string" && !Number.isNaN(ms) && isoTime(ms) === input
    ? ok(input)
    : err(`${at} is not a time such as 2026-01-15T12:00:00.000Z`);
};

/** Only names the fields. `voteFromJson` validates them. */
const voteFields = fieldsOf<Record<keyof VoteJson, unknown>>({
  value: ok,
  timestamp: ok,
  signature: ok,
  peer_id: ok,
  leaf: ok,
  index: ok,
  size: ok,
  path: ok,
});

/**
 * Rebuilds a vote from its signed bytes, so that the human-readable fields show exactly what was
 * signed.
 */
const vote: Reader<VoteJson> = refined(voteFields, (fields, at) => {
  const signed = voteFromJson(fields);
  if (!signed.ok) return err(`${at}: ${signed.error.message}`);
  const peer = peerId(fields.peer_id, `${at}.peer_id`);
  return peer.ok ? ok(voteToJson(signed.value, peer.value)) : peer;
});

const EVIDENCE: Readonly<Record<ViolationType, Reader<Evidence>>> = {
  DOUBLE_VOTING: objectOf({
    type: wordOf(["DOUBLE_VOTING"]),
    first: vote,
    second: vote,
  }),
  MINORITY_VOTE: objectOf({
    type: wordOf(["MINORITY_VOTE"]),
    vote,
    threshold: wholeNumber,
    majority: listOf(vote, LIMITS.trusteesMax),
  }),
  INVALID_SIGNATURE: objectOf({
    type: wordOf(["INVALID_SIGNATURE"]),
    envelope: objectOf({
      from: base64Of(64),
      data: base64Of(LIMITS.voteFrameBytesMax),
      seqno: base64Of(8),
      topic: textLike(/^[ -~]{0,200}$/, "a topic"),
      signature: base64Of(64),
    }),
  }),
  SILENT_FAILURE: objectOf({
    type: wordOf(["SILENT_FAILURE"]),
    nodeId,
    openedAtMs: timeMs,
    deadlineAtMs: timeMs,
    voted: nodeIds,
  }),
};

/**
 * Parses evidence, which must have exactly the fields of its type, each within its size limit. Pass
 * all evidence from a store or a file through this first.
 */
export const evidenceOf = chosenBy<Evidence>((input) => {
  const type = VIOLATION_TYPES.find((t) => isRecord(input) && input["type"] === t);
  return type === undefined ? (_, at) => err(`${at} is of no known type`) : EVIDENCE[type];
});

const tally = objectOf({
  revision: DIGITS,
  status: wordOf(TX_STATUSES),
  record: recordJson,
  /** Sorted by node id. Contains only votes with valid signatures. */
  votes: listOf(objectOf({ nodeId, vote }), LIMITS.trusteesMax),
});

/** Checks only the structure of an evidence file. */
export const evidenceFile = objectOf({
  format: wordOf([EVIDENCE_FORMAT]),
  clusterId: parsedBy(parseClusterId),
  id: PRINTABLE,
  accused: objectOf({ nodeId, peerId, publicKey: publicKeyHex }),
  type: wordOf(VIOLATION_TYPES),
  grade: wordOf(["PROOF", "OPINION"]),
  rule: PRINTABLE,
  detectedAt: time,
  /**
   * The charters carry no signatures. A verifier must compare their fingerprints with ones that it
   * trusts.
   */
  charters: listOf(charterJson, CHARTERS_MAX),
  evidence: evidenceOf,
  tally: nullable(tally),
  finding: PRINTABLE,
  exportedBy: objectOf({ nodeId, peerId, at: time }),
  signature: textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature in base64"),
});
