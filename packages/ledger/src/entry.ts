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
import type { LedgerPosition } from "@quorate/ports";

const text = textLike(/^/, "text");
const base64Hash = textLike(/^[A-Za-z0-9+/]{43}=$/, "32 bytes in base64");
const txId = parsedBy(parseTxId);
const peerId = parsedBy(parsePeerId);
const bytes32 = parsedBy(parseBytes32);
const value = parsedBy(parseWideValue);
const year: Reader<number> = (input, at) =>
  typeof input === "number" && /^\d{4}$/.test(String(input)) ? ok(input) : err(`${at} is no year`);

/** A result has a value, and an abort a reason. */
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
/** So many fit into an entry. */
export const DECISIONS_MAX = 200;

/** Each kind of claim. Its entry has these fields, and those that the fold adds. */
const CLAIMS = {
  /** The first entry of a shard. */
  shard: fieldsOf({
    year,
    clusterId: parsedBy(parseClusterId),
    /** The first charter's fingerprint. */
    charter: bytes32,
    chainId: wholeNumber,
    contract: parsedBy(parseEvmAddress),
    /** Names the source of order, whose revisions the entries bear. */
    lineage: text,
    timeMs,
    previous: nullable(fieldsOf({ year, size: wholeNumber, root: base64Hash })),
    /** Entries of all earlier shards. */
    before: wholeNumber,
  }),
  /** The key that signs checkpoints from here on. */
  writer: fieldsOf({ key: base64Hash }),
  charter: fieldsOf({ charter: readCharter }),
  /** Commits may be missing before this entry. Revisions go on from its own. */
  gap: fieldsOf({ lineage: text, reason: text }),
  /** One trustee's votes of one frame and one commit. */
  votes: readPart,
  /** Votes under a charter that the ledger lacks so far. They may be forged. */
  early: readPart,
  /** The results of one commit, or its aborts. */
  decisions: fieldsOf({ decisions: listOf(decision, DECISIONS_MAX) }),
  /** The beginning of a forged frame that is too long for the violation's own entry, which follows. */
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
/** What etcd or the writer says has happened. It becomes an entry if the fold admits it. */
export type Claim = { [T in Type]: ClaimOf<T> }[Type];

/** Where a claim stands. The writer *places* its own claims before the claim of that position. */
export interface Place extends LedgerPosition {
  readonly placed: boolean;
}

/** An entry as it was read. Nothing of it is verified. */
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

/** Not part of every runtime's types. */
declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };
const decoder = new TextDecoder();
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);

/** Total. */
export function parseEntry(bytes: Uint8Array): Result<Entry, string> {
  return parseJson<Entry>(textOf(bytes), "the entry", (json, at) => {
    const head = header(json, at);
    if (!head.ok) return head;
    const { type, ...place } = head.value;
    const body: Result<object, string> = CLAIMS[type](json, at);
    if (!body.ok) return body;
    // The table's reader for this type has read it.
    const claim = { type, ...body.value } as Claim;
    return ok({ ...place, claim, json: isRecord(json) ? json : {} });
  });
}

export const isBefore = (a: LedgerPosition, b: LedgerPosition): boolean =>
  a.revision < b.revision || (a.revision === b.revision && a.step < b.step);

/** The first position that is left after an entry. */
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
