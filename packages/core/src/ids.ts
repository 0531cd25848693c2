import { LIMITS } from "./limits.ts";
import { err, ok, type Result } from "./result.ts";

declare const brand: unique symbol;
type Branded<T, Name extends string> = T & { readonly [brand]: Name };

/**
 * The id of a transaction, chosen by the client that opens it. It is safe to use in etcd keys and
 * URLs.
 */
export type TxId = Branded<string, "TxId">;
/** The name of a question. With a colon and an attempt's number, it is an id. */
export type QuestionName = Branded<string, "QuestionName">;
/** An operator's name for a trustee's node; a DNS label. */
export type NodeId = Branded<string, "NodeId">;
/** A libp2p peer id in base58btc text form. */
export type PeerId = Branded<string, "PeerId">;
/** The cluster's name; keeps votes of one cluster from counting in another. */
export type ClusterId = Branded<string, "ClusterId">;
/** The voted value: a u64, or a u256 where the charter's `valueBits` says so. */
export type Value = Branded<bigint, "Value">;
/** The number of a charter; grows by one at each change. */
export type Epoch = Branded<number, "Epoch">;
/** A lower-case 0x-prefixed EVM address. */
export type EvmAddress = Branded<string, "EvmAddress">;
/**
 * 32 bytes in the EVM's notation: 0x and 64 lower-case hex digits. Used for hashes, such as the id
 * of a charter or a batch.
 */
export type Bytes32 = Branded<`0x${string}`, "Bytes32">;

/** Why a text is not a valid id: a stable code, and a sentence for a person. */
export interface ParseError {
  readonly code:
    | "TX_ID_INVALID"
    | "NAME_INVALID"
    | "NODE_ID_INVALID"
    | "PEER_ID_INVALID"
    | "CLUSTER_ID_INVALID"
    | "VALUE_INVALID"
    | "EPOCH_INVALID"
    | "ADDRESS_INVALID"
    | "HASH_INVALID";
  readonly message: string;
}

const DNS_LABEL = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const DECIMAL = /^(?:0|[1-9][0-9]{0,19})$/;
const WIDE_DECIMAL = /^(?:0|[1-9][0-9]{0,77})$/;

// Only this file may create branded values. All other code must use a parser.
const branded = <T>(value: unknown): T => value as T;

/** Quotes bad input for an error message. */
export function shown(input: unknown): string {
  if (input === undefined) return "nothing";
  if (typeof input !== "string") return `a ${input === null ? "null" : typeof input}`;
  // JSON.stringify does not escape non-ASCII control characters, which a terminal might interpret.
  const printable = JSON.stringify(input.slice(0, 40)).replace(
    /[^ -~]/gu,
    (c) => `\\u{${(c.codePointAt(0) ?? 0).toString(16)}}`,
  );
  return input.length > 40 ? `${printable}… (${input.length} characters)` : printable;
}

/**
 * Builds a parser for strings that match a pattern.
 * @param rule describes the valid strings in the error message
 */
function textParser<T>(
  pattern: RegExp,
  code: ParseError["code"],
  rule: string,
  spell = (text: string) => text,
) {
  return (input: unknown): Result<T, ParseError> =>
    typeof input === "string" && pattern.test(input)
      ? ok(branded<T>(spell(input)))
      : err({ code, message: `${rule}, but got ${shown(input)}` });
}

const LABEL_RULE = "characters of a-z 0-9 - and begin and end with a letter or digit";
const lowerCase = (text: string): string => text.toLowerCase();

export const parseTxId = textParser<TxId>(
  /^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$/,
  "TX_ID_INVALID",
  `transaction id must be 1 to ${LIMITS.txIdCharsMax} characters of A-Z a-z 0-9 . _ : - and begin with a letter or digit`,
);

export const parseQuestionName = textParser<QuestionName>(
  /^[A-Za-z0-9][A-Za-z0-9._:-]{0,124}$/,
  "NAME_INVALID",
  `a question's name must be 1 to ${LIMITS.questionNameCharsMax} characters of A-Z a-z 0-9 . _ : - and begin with a letter or digit`,
);

export const parseNodeId = textParser<NodeId>(
  DNS_LABEL,
  "NODE_ID_INVALID",
  `node id must be 1 to ${LIMITS.nodeIdCharsMax} ${LABEL_RULE}`,
);

export const parseClusterId = textParser<ClusterId>(
  DNS_LABEL,
  "CLUSTER_ID_INVALID",
  `cluster id must be 1 to ${LIMITS.clusterIdCharsMax} ${LABEL_RULE}`,
);

/** Ed25519 peer ids are an identity multihash and always begin with 12D3KooW. */
export const parsePeerId = textParser<PeerId>(
  /^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/,
  "PEER_ID_INVALID",
  "peer id must be the base58 text of an Ed25519 peer id (12D3KooW…)",
);

export const parseEvmAddress = textParser<EvmAddress>(
  /^0x[0-9a-fA-F]{40}$/,
  "ADDRESS_INVALID",
  "EVM address must be 0x and 40 hexadecimal digits",
  lowerCase,
);

export const parseBytes32 = textParser<Bytes32>(
  /^0x[0-9a-fA-F]{64}$/,
  "HASH_INVALID",
  "hash must be 0x and 64 hexadecimal digits",
  lowerCase,
);

/**
 * Parses a 64-bit value from a bigint or its canonical decimal text. A JavaScript number is
 * refused, because above 2^53 it has already lost digits.
 */
export function parseValue(input: unknown): Result<Value, ParseError> {
  if (typeof input === "bigint" && input >= 0n && input <= LIMITS.valueMax)
    return ok(branded<Value>(input));
  if (typeof input === "string" && DECIMAL.test(input)) {
    const value = BigInt(input);
    if (value <= LIMITS.valueMax) return ok(branded<Value>(value));
  }
  const got = typeof input === "bigint" ? input.toString() : shown(input);
  return err({
    code: "VALUE_INVALID",
    message: `value must be a whole number from 0 to ${LIMITS.valueMax} in decimal digits without leading zeros, but got ${got}`,
  });
}

/**
 * Like `parseValue`, but accepts up to 256 bits. Stores and files use it, because they serve both
 * 64-bit and 256-bit clusters. Votes and certificates are checked against their charter's width
 * when they are verified.
 */
export function parseWideValue(input: unknown): Result<Value, ParseError> {
  const value = typeof input === "string" && WIDE_DECIMAL.test(input) ? BigInt(input) : input;
  if (typeof value === "bigint" && value >= 0n && value <= LIMITS.wideValueMax)
    return ok(branded<Value>(value));
  const got = typeof input === "bigint" ? input.toString() : shown(input);
  return err({
    code: "VALUE_INVALID",
    message: `value must be a whole number from 0 to 2^256 - 1 in decimal digits without leading zeros, but got ${got}`,
  });
}

/** Reads an epoch number. */
export function parseEpoch(input: unknown): Result<Epoch, ParseError> {
  if (typeof input === "number" && Number.isSafeInteger(input) && input >= 1)
    return ok(branded<Epoch>(input));
  if (typeof input === "string" && DECIMAL.test(input) && Number.isSafeInteger(Number(input)))
    return parseEpoch(Number(input));
  return err({
    code: "EPOCH_INVALID",
    message: `epoch must be a whole number from 1 up, but got ${typeof input === "number" ? input : shown(input)}`,
  });
}
