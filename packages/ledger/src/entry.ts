import {
  ABORT_REASONS,
  type AbortReason,
  BAN_REASONS,
  err,
  fieldsOf,
  isRecord,
  LIMITS,
  listOf,
  nullable,
  ok,
  parseBytes32,
  parseClusterId,
  parsedBy,
  parseEvmAddress,
  parseJson,
  parseNodeId,
  parsePeerId,
  parseTxId,
  parseWideValue,
  type ReadBy,
  type Reader,
  type Result,
  readCharter,
  readPart,
  type TxId,
  textLike,
  timeMs,
  trueOrFalse,
  type Value,
  VIOLATION_TYPES,
  wholeNumber,
  wordOf,
} from "@quorate/core";
import type { LedgerPosition } from "@quorate/core/ports";

const text = textLike(/^/, "text");
const base64Hash = textLike(/^[A-Za-z0-9+/]{43}=$/, "32 bytes in base64");
const txId = parsedBy(parseTxId);
const peerId = parsedBy(parsePeerId);
const bytes32 = parsedBy(parseBytes32);
const value = parsedBy(parseWideValue);
const year: Reader<number> = (input, at) =>
  typeof input === "number" && /^\d{4}$/.test(String(input))
    ? ok(input)
    : err(`${at} is not a year`);

/**
 * The decision on one id: either a result, which has a `value`, or an abort, which has a `reason`.
 */
export interface Decision {
  readonly txId: TxId;
  readonly value: Value | null;
  readonly reason: AbortReason | null;
}
const decision = fieldsOf<Decision>({
  txId,
  value: nullable(value),
  reason: nullable(wordOf(ABORT_REASONS)),
});
/** Maximum decisions in one entry, so that the entry stays within its size limit. */
export const DECISIONS_MAX = 200;

/**
 * A parser for each type of candidate entry (`Claim`). The stored entry has these fields, plus
 * those that `Fold` adds.
 */
const CLAIMS = {
  /** The first entry of a shard, which is one year's part of the ledger. */
  shard: fieldsOf({
    year,
    clusterId: parsedBy(parseClusterId),
    /** The first charter's fingerprint. */
    charter: bytes32,
    chainId: wholeNumber,
    contract: parsedBy(parseEvmAddress),
    /**
     * Identifies the ordered history, such as one etcd cluster's, that the entries' revisions refer
     * to.
     */
    lineage: text,
    timeMs,
    previous: nullable(fieldsOf({ year, size: wholeNumber, root: base64Hash })),
    /** The number of entries in all earlier shards. */
    before: wholeNumber,
  }),
  /** The key that signs checkpoints from here on. */
  writer: fieldsOf({ key: base64Hash }),
  charter: fieldsOf({ charter: readCharter }),
  /**
   * Marks that commits may be missing before this entry. Later revisions continue from this entry's
   * revision.
   */
  gap: fieldsOf({ lineage: text, reason: text }),
  /** Votes that one trustee signed together, and that were recorded in one commit. */
  votes: readPart,
  /**
   * Votes under a charter that the ledger does not have yet. They are unverified, and may be
   * forged.
   */
  early: readPart,
  /** The results or the aborts that one commit decided. */
  decisions: fieldsOf({ decisions: listOf(decision, DECISIONS_MAX) }),
  /**
   * The first part of a forged gossip message that is too long for one entry. The `violation` entry
   * that follows has the rest.
   */
  evidence: fieldsOf({ data: text }),
  violation: fieldsOf({
    txId,
    peerId,
    kind: wordOf(VIOLATION_TYPES),
    envelope: nullable(
      fieldsOf({ from: text, data: text, seqno: text, topic: text, signature: text }),
    ),
  }),
  ban: fieldsOf({ txId, peerId, kind: wordOf(BAN_REASONS) }),
  receipts: fieldsOf({
    nodeId: parsedBy(parseNodeId),
    runStartedAtMs: timeMs,
    first: wholeNumber,
    count: wholeNumber,
    txIds: listOf(txId, LIMITS.receiptsPerWriteMax),
    digest: base64Hash,
  }),
  /** Results that the contract holds at a final block, and the chain transaction that delivered them. */
  final: fieldsOf({
    submission: nullable(bytes32),
    results: listOf(fieldsOf({ txId, value }), LIMITS.chainBatchMax),
  }),
  anchor: fieldsOf({ size: wholeNumber, root: bytes32, timeMs }),
};

type Type = keyof typeof CLAIMS;
export type ClaimOf<T extends Type> = { readonly type: T } & ReadBy<(typeof CLAIMS)[T]>;
/**
 * A candidate ledger entry: an event as etcd or the ledger's writer reports it. It becomes an entry
 * if `Fold` accepts it.
 */
export type Claim = { [T in Type]: ClaimOf<T> }[Type];

/**
 * An entry's position in commit order. `placed` is true if the ledger's writer inserted the entry
 * itself, just before the committed entry at that position.
 */
export interface Place extends LedgerPosition {
  readonly placed: boolean;
}

/** A parsed entry that has not been verified. */
export interface Entry extends Place {
  readonly seq: number;
  readonly claim: Claim;
  readonly json: Readonly<Record<string, unknown>>;
}

const header = fieldsOf({
  seq: wholeNumber,
  revision: wholeNumber,
  step: wholeNumber,
  placed: trueOrFalse,
  type: wordOf(Object.keys(CLAIMS) as Type[]),
});

/** Declared here because not every runtime's type definitions include it. */
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };
const decoder = new TextDecoder();
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);

/** Returns an error for malformed bytes, and never throws. */
export function parseEntry(bytes: Uint8Array): Result<Entry, string> {
  return parseJson<Entry>(textOf(bytes), "the entry", (json, at) => {
    const head = header(json, at);
    if (!head.ok) return head;
    const { type, ...place } = head.value;
    const body: Result<object, string> = CLAIMS[type](json, at);
    if (!body.ok) return body;
    // The cast is safe: `body` came from the reader for this `type`.
    const claim = { type, ...body.value } as Claim;
    return ok({ ...place, claim, json: isRecord(json) ? json : {} });
  });
}

export const isBefore = (a: LedgerPosition, b: LedgerPosition): boolean =>
  a.revision < b.revision || (a.revision === b.revision && a.step < b.step);

/**
 * The earliest commit position that the next entry may have. An entry that the writer inserted
 * itself (`placed`) does not advance the position.
 */
export const positionAfter = ({ revision, step, placed }: Place): LedgerPosition => ({
  revision,
  step: placed ? step : step + 1,
});

/** The ids that an entry is about. */
export function txIdsOf(claim: Claim): readonly TxId[] {
  if ("part" in claim) return claim.part.votes.map(({ txId }) => txId);
  if (claim.type === "final") return claim.results.map(({ txId }) => txId);
  if (claim.type === "decisions") return claim.decisions.map(({ txId }) => txId);
  if (claim.type === "receipts") return claim.txIds;
  return "txId" in claim ? [claim.txId] : [];
}
