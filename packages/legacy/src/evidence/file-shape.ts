import {
  type AbortReason,
  chosenBy,
  type Evidence,
  err,
  fieldsOf,
  isoTime,
  LIMITS,
  listOf,
  nullable,
  ok,
  parseClusterId,
  parsedBy,
  parseEpoch,
  parseEvmAddress,
  parseJson,
  parseNodeId,
  parsePeerId,
  parseValue,
  type ReadBy,
  type Reader,
  refined,
  type Result,
  TX_STATUSES,
  textLike,
  timeMs,
  trueOrFalse,
  VIOLATION_TYPES,
  type ViolationType,
  type VoteJson,
  wholeNumber,
  wordOf,
} from "@quorate/core";
import { voteFromJson, voteJson } from "./vote.ts";

const EVIDENCE_FORMAT = "quorate-evidence/1";

/**
 * Maximum trustee sets in a file: two votes may be from two epochs, and the exporting node may
 * appear only in a third.
 */
const SETS_MAX = 3;

/** The transaction's tally as the exporting node read it, at one etcd revision. */
export type TallyJson = ReadBy<typeof tally>;

/** An exported file's content, in the order of its keys. */
export type EvidenceFile = ReadBy<typeof evidenceFile>;

/** The canonical serialization of a file's content, with or without its signature. */
export function canonicalText(content: EvidenceFile | Omit<EvidenceFile, "signature">): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}

/** Whether the bytes begin with the format name of a legacy evidence file, in canonical form. */
export function hasEvidenceMark(bytes: Uint8Array): boolean {
  const start = Buffer.from(`{\n  "format": "${EVIDENCE_FORMAT}"`);
  return start.equals(bytes.subarray(0, start.length));
}

/** Reads a file that is in its canonical form, byte for byte. */
export function readCanonical(bytes: Uint8Array): Result<EvidenceFile, string> {
  if (bytes.length > LIMITS.evidenceFileBytesMax)
    return err(`the file is larger than ${LIMITS.evidenceFileBytesMax} bytes`);
  const text = Buffer.from(bytes).toString("latin1");
  const file = parseJson(text, "the file", evidenceFile);
  if (!file.ok) return file;
  // Comparing with the canonical text rejects unknown, duplicate and reordered keys.
  return canonicalText(file.value) === text ? file : err("the file is not in canonical form");
}

const BASE64 = textLike(/^[A-Za-z0-9+/]*={0,2}$/, "base64");
const DIGITS = textLike(/^(?:0|[1-9][0-9]{0,18})$/, "a number in decimal digits");
const HEX_32 = textLike(/^[0-9a-f]{64}$/, "64 hexadecimal digits");
// Free text, such as a sentence or a topic name. Only the limit on the file's size bounds its
// length.
const PRINTABLE = textLike(/^[ -~]*$/, "printable text");

const nodeId = parsedBy(parseNodeId);
const peerId = parsedBy(parsePeerId);
const nodeIds = listOf(nodeId, LIMITS.trusteesMax);
const epoch = parsedBy(parseEpoch);

const time: Reader<string> = (input, at) => {
  const ms = typeof input === "string" ? Date.parse(input) : Number.NaN;
  return typeof input === "string" && !Number.isNaN(ms) && isoTime(ms) === input
    ? ok(input)
    : err(`${at} is not a time such as 2026-01-15T12:00:00.000Z`);
};

const valueText: Reader<string> = (input, at) => {
  if (typeof input !== "string") return err(`${at} is not decimal text`);
  const value = parsedBy(parseValue)(input, at);
  return value.ok ? ok(value.value.toString()) : value;
};

const vote: Reader<VoteJson> = refined(voteJson, (json, at) => {
  const read = voteFromJson(json, at);
  return read.ok ? ok(read.value.json) : read;
});

const EVIDENCE: Readonly<Record<ViolationType, Reader<Evidence>>> = {
  DOUBLE_VOTING: fieldsOf({
    type: wordOf(["DOUBLE_VOTING"]),
    first: vote,
    second: vote,
  }),
  MINORITY_VOTE: fieldsOf({
    type: wordOf(["MINORITY_VOTE"]),
    vote,
    threshold: wholeNumber,
    majority: listOf(vote, LIMITS.trusteesMax),
  }),
  INVALID_SIGNATURE: fieldsOf({
    type: wordOf(["INVALID_SIGNATURE"]),
    envelope: fieldsOf({
      from: BASE64,
      data: BASE64,
      seqno: BASE64,
      topic: PRINTABLE,
      signature: BASE64,
    }),
  }),
  SILENT_FAILURE: fieldsOf({
    type: wordOf(["SILENT_FAILURE"]),
    nodeId,
    openedAtMs: timeMs,
    deadlineAtMs: timeMs,
    voted: nodeIds,
  }),
};

/** Parses evidence, whose fields depend on its type. */
export const evidenceOf = chosenBy<Evidence>((input) => {
  const type = VIOLATION_TYPES.find(
    (t) => typeof input === "object" && input !== null && "type" in input && input.type === t,
  );
  return type === undefined ? (_, at) => err(`${at} has an unknown type`) : EVIDENCE[type];
});

const ABORT_REASONS: readonly AbortReason[] = [
  "DOUBLE_VOTING",
  "MINORITY_VOTE",
  "SPLIT_VOTE",
  "QUORUM_UNREACHABLE",
  "SILENT_FAILURE",
];

const record = fieldsOf({
  epoch,
  policy: wordOf(["strict-abort", "quarantine-and-continue"]),
  profile: wordOf(["strict", "balanced"]),
  excluded: nodeIds,
  openedAtMs: timeMs,
  deadlineAtMs: timeMs,
  value: nullable(valueText),
  unanimous: trueOrFalse,
  thresholdAtMs: nullable(timeMs),
  reason: nullable(wordOf(ABORT_REASONS)),
  offenders: nodeIds,
  absent: nullable(nodeIds),
  chain: nullable(fieldsOf({ txHash: PRINTABLE, blockNumber: DIGITS })),
});

const tally = fieldsOf({
  revision: DIGITS,
  status: wordOf(TX_STATUSES),
  record,
  votes: listOf(fieldsOf({ nodeId, vote }), LIMITS.trusteesMax),
});

/** Checks only the structure of an evidence file. */
export const evidenceFile = fieldsOf({
  format: wordOf([EVIDENCE_FORMAT]),
  clusterId: parsedBy(parseClusterId),
  id: PRINTABLE,
  accused: fieldsOf({ nodeId, peerId, publicKey: HEX_32 }),
  type: wordOf(VIOLATION_TYPES),
  grade: wordOf(["PROOF", "OPINION"]),
  rule: PRINTABLE,
  detectedAt: time,
  trusteeSets: listOf(
    fieldsOf({
      epoch,
      threshold: wholeNumber,
      trustees: listOf(
        fieldsOf({ nodeId, peerId, publicKey: HEX_32, evmAddress: parsedBy(parseEvmAddress) }),
        LIMITS.trusteesMax,
      ),
    }),
    SETS_MAX,
  ),
  evidence: evidenceOf,
  tally: nullable(tally),
  finding: PRINTABLE,
  exportedBy: fieldsOf({ nodeId, peerId, at: time }),
  signature: textLike(/^[A-Za-z0-9+/]{86}==$/, "a signature in base64"),
});
