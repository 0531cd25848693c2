import { hexToBytes } from "../bytes.ts";
import { type Charter, documentOf, makeCharter, peerIdOf } from "./charter.ts";
import { parseBytes32, parseClusterId, parseEvmAddress, parseNodeId, parsePeerId } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok, type Result } from "../result.ts";
import { restartJson } from "./restart.ts";
import type { Rules } from "./rules.ts";
import { parseSignature, type Signature } from "../signature.ts";
import {
  chosenBy,
  epochNumber,
  isRecord,
  listOf,
  objectOf,
  parsedBy,
  parseJson,
  publicKeyHex,
  type ReadBy,
  type Reader,
  refined,
  wholeNumber,
  wordOf,
} from "../strict-json.ts";

/**
 * A charter with signatures from the previous charter's trustees. The first charter has no
 * signatures: each process is configured with its fingerprint.
 */
export interface SignedCharter {
  readonly charter: Charter;
  /** The signatures of the previous charter's trustees, sorted by signer address. */
  readonly signatures: readonly Signature[];
}

const FORMAT = "quorate-charter/1";

/** A charter as JSON: in files, in etcd, and inside evidence. */
export type CharterJson = ReadBy<typeof charterJson>;

export function charterToJson({ charter, signatures }: SignedCharter): CharterJson {
  const { epoch, previous, threshold, validUntilSeconds } = charter;
  return {
    format: FORMAT,
    epoch,
    previous,
    threshold,
    validUntil: validUntilSeconds,
    document: documentOf(charter),
    signatures,
  };
}

const trusteeJson = objectOf({
  nodeId: parsedBy(parseNodeId),
  publicKey: publicKeyHex,
  evmAddress: parsedBy(parseEvmAddress),
});

/** Checks only the structure of the rules. `rulesProblems` validates their values. */
const rulesJson: Reader<Rules> = objectOf<Rules>({
  // Accept any version here. A version that is too new is refused later, with a clear message.
  version: wholeNumber as Reader<Rules["version"]>,
  policy: wordOf(["strict-abort", "quarantine-and-continue"]),
  settleMs: wholeNumber,
  deadlineMs: wholeNumber,
});

const DOCUMENT_FIELDS = {
  clusterId: parsedBy(parseClusterId),
  chainId: wholeNumber,
  trustees: listOf(trusteeJson, LIMITS.trusteesMax),
  rules: rulesJson,
};
const wideBits: Reader<256> = (input, at) =>
  input === 256 ? ok(input) : err(`${at} must be 256, or be left out for 64`);
const precharterJson = objectOf({
  oldIdsSha256: parsedBy(parseBytes32),
  banned: listOf(parsedBy(parsePeerId), LIMITS.trusteesMax),
});

/** The document's optional fields, in the order in which they must follow the required ones. */
const OPTIONAL_FIELDS = { valueBits: wideBits, precharter: precharterJson, restart: restartJson };

type ReadFields<Fields> = {
  readonly [Name in keyof Fields]: Fields[Name] extends Reader<infer T> ? T : never;
};
type DocumentJson = ReadFields<typeof DOCUMENT_FIELDS> &
  Partial<ReadFields<typeof OPTIONAL_FIELDS>>;

const documentJson = chosenBy<DocumentJson>((input) => {
  const present = Object.entries(OPTIONAL_FIELDS).filter(
    ([name]) => isRecord(input) && name in input,
  );
  return objectOf({ ...DOCUMENT_FIELDS, ...Object.fromEntries(present) });
});

/** Checks only the structure of a charter. `charterFromJson` validates its content. */
export const charterJson = objectOf({
  format: wordOf([FORMAT]),
  epoch: epochNumber,
  previous: parsedBy(parseBytes32),
  threshold: wholeNumber,
  /** The last block time at which the contract accepts this charter, in Unix seconds. */
  validUntil: wholeNumber,
  document: documentJson,
  signatures: listOf(parsedBy(parseSignature), LIMITS.trusteesMax),
});

/**
 * Parses a charter without verifying its signatures. Never throws.
 * @param at names the input in error messages
 */
export const readCharter: Reader<SignedCharter> = refined(charterJson, charterFromJson);

/** @param at names the input in error messages */
export function charterFromJson(json: CharterJson, at: string): Result<SignedCharter, string> {
  const { document, signatures, validUntil, ...terms } = json;
  const charter = makeCharter({
    ...terms,
    ...document,
    validUntilSeconds: validUntil,
    trustees: document.trustees.map((t) => {
      const publicKey = hexToBytes(t.publicKey);
      return { ...t, publicKey, peerId: peerIdOf(publicKey) };
    }),
  });
  return charter.ok
    ? ok({ charter: charter.value, signatures })
    : err(`${at} can't be a charter: ${charter.error.join("; ")}`);
}

/** Reads the text of a charter file. */
export function parseCharterFile(text: string, at: string): Result<SignedCharter, string> {
  return parseJson(text, at, readCharter);
}
