import {
  assert,
  type Bytes32,
  type Charter,
  type Epoch,
  fitsValueBits,
  LIMITS,
  parseBytes32,
  parseEpoch,
  parseWideValue,
  recordKeyOf,
  type Signature,
  type SignedCharter,
  unwrap,
  type ValueBits,
} from "@quorate/core";
import type { ChainRecord, CharterInForce, Delivery, Hex, RecordEvent } from "@quorate/core/ports";
import { decodeFunctionResult, encodeEventTopics, encodeFunctionData } from "viem";
import { addressHex } from "../rpc/hex.ts";
import { malformed } from "../rpc/json-rpc.ts";
import type { EventShape } from "../rpc/rpc-shapes.ts";
import { recorderAbi as abi } from "./recorder.generated.ts";
import { recorder256Abi } from "./recorder256.generated.ts";

// The 64-bit and 256-bit recorders have the same calls and return encodings. Only these events
// differ.
const RECORD_EVENTS = new Map<Hex | undefined, { words: number; bits: ValueBits }>();
for (const [eventName, words] of [
  ["Recorded", 1],
  ["Duplicate", 2],
] as const) {
  const [narrow] = encodeEventTopics({ abi, eventName });
  const [wide] = encodeEventTopics({ abi: recorder256Abi, eventName });
  RECORD_EVENTS.set(narrow, { words, bits: 64 }).set(wide, { words, bits: 256 });
}

const RECORDS_OF = encodeFunctionData({ abi, functionName: "recordsOf", args: [[]] }).slice(2, 10);
/** The ABI offset of an array that is the only argument or result, in bytes. */
const LIST_AT = 32;

const NO_CHARTER: Hex = `0x${"0".repeat(64)}`;

/** Converts a charter (the trustee set and threshold) into the contract's struct. */
export function charterStruct(charter: Charter) {
  const { epoch, previous, threshold, signers, document, validUntilSeconds } = charter;
  return {
    epoch: BigInt(epoch),
    previous,
    threshold: BigInt(threshold),
    signers: signers.map(addressHex),
    document,
    validUntil: BigInt(validUntilSeconds),
  };
}

/** Splits a signature into the contract's r, s and v, without validating it. */
export function signatureStruct(signature: Signature) {
  const digits = signature.slice(2);
  const r: Hex = `0x${digits.slice(0, 64)}`;
  const s: Hex = `0x${digits.slice(64, 128)}`;
  return { r, s, v: Number(`0x${digits.slice(128)}`) };
}

/**
 * Encodes the call that records a batch. The same certificate always gives the same bytes.
 * @param delivery 1 to LIMITS.chainBatchMax items, with the charter under which they were signed.
 * Anything else is a bug, and throws
 */
export function encodeDelivery({ certificate, charter }: Delivery): Hex {
  const { batch, signatures } = certificate;
  const { items } = batch;
  assert(batch.charter === charter.fingerprint, "a certificate goes with the charter it names");
  assert(items.length > 0, "a batch holds at least one item");
  assert(items.length <= LIMITS.chainBatchMax, "a batch holds at most LIMITS.chainBatchMax items");
  return encodeFunctionData({
    abi,
    functionName: "record",
    args: [
      charterStruct(charter),
      items.map(({ txId }) => recordKeyOf(charter.clusterId, txId)),
      items.map(({ value }) => value),
      signatures.map(signatureStruct),
    ],
  });
}

/** Encodes the call that activates the next charter (trustee set) in the recorder. */
export function encodeAdvance(current: Charter, { charter, signatures }: SignedCharter): Hex {
  return encodeFunctionData({
    abi,
    functionName: "advance",
    args: [charterStruct(current), charterStruct(charter), signatures.map(signatureStruct)],
  });
}

/** A call of one of the contract's view functions, and how its answer is read. */
export interface View<T> {
  readonly data: Hex;
  readonly decode: (answer: Hex) => T;
}

export const IN_FORCE: View<CharterInForce> = {
  data: encodeFunctionData({ abi, functionName: "inForce" }),
  decode: (data) => {
    const [epoch, hash, since] = decoding("inForce result", () =>
      decodeFunctionResult({ abi, functionName: "inForce", data }),
    );
    const parsed = parseEpoch(Number(epoch));
    if (!parsed.ok || hash === NO_CHARTER) throw malformed("has no charter in force");
    const fingerprint = unwrap(parseBytes32(hash));
    return { epoch: parsed.value, fingerprint, sinceSeconds: Number(since) };
  },
};

/**
 * The view function that returns the fingerprint of an epoch's charter, or null if the epoch has
 * none.
 */
export const charterAtView = (epoch: Epoch): View<Bytes32 | null> => ({
  data: encodeFunctionData({ abi, functionName: "charterAt", args: [BigInt(epoch)] }),
  decode: (data) => {
    const fingerprint = decoding("charterAt result", () =>
      decodeFunctionResult({ abi, functionName: "charterAt", data }),
    );
    return fingerprint === NO_CHARTER ? null : unwrap(parseBytes32(fingerprint));
  },
});

/** The view function that returns each key's record, or null for a key without one. */
export const recordsView = (keys: readonly Hex[]): View<readonly (ChainRecord | null)[]> => ({
  data: `0x${RECORDS_OF}${[LIST_AT, keys.length].map(wordOf).join("")}${keys.map(digitsOf).join("")}`,
  decode: (data) => {
    const [at, count, ...words] = readWords(data, 2 + 3 * keys.length, 256, "recordsOf result");
    if (at !== BigInt(LIST_AT) || count !== BigInt(keys.length))
      throw malformed("does not have the requested number of records");
    return keys.map((_, i) => {
      const [value = 0n, blockNumber = 0n, set = 0n] = words.slice(3 * i, 3 * i + 3);
      if (set > 1n || blockNumber >> 64n !== 0n) throw malformed("has a bad recordsOf result");
      return set === 1n ? { value: unwrap(parseWideValue(value)), blockNumber } : null;
    });
  },
});

/** Reads one log of the contract; null when it is an event of another kind (a new charter, an anchor). */
export function decodeRecordEvent(log: EventShape): RecordEvent | null {
  const [topic, key] = log.topics;
  const event = RECORD_EVENTS.get(topic);
  if (event === undefined) return null;
  if (key === undefined || log.topics.length !== 2)
    throw malformed("has a bad event of the contract");
  const [standing, refused] = readWords(log.data, event.words, event.bits, "event of the contract");
  const value = unwrap(parseWideValue(standing));
  if (refused === undefined) return { kind: "recorded", key, value };
  return { kind: "duplicate", key, value, same: standing === refused };
}

const wordOf = (number: number): string => number.toString(16).padStart(64, "0");
const digitsOf = (hex: Hex): string => hex.slice(2);

/**
 * Decodes ABI words without viem. Every node reads every record and its event, and viem's decoder
 * took a tenth of a node's CPU.
 */
function readWords(data: Hex, count: number, bits: ValueBits, what: string): bigint[] {
  if (data.length !== 2 + 64 * count) throw malformed(`has a bad ${what}`);
  return Array.from({ length: count }, (_, i) => {
    const word = BigInt(`0x${data.slice(2 + 64 * i, 66 + 64 * i)}`);
    if (!fitsValueBits(word, bits)) throw malformed(`has a value beyond ${bits} bits`);
    return word;
  });
}

export function decoding<T>(what: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    throw malformed(`has a bad ${what}`, error);
  }
}
