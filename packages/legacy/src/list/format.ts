import {
  type Bytes32,
  fieldsOf,
  formatMark,
  LIMITS,
  listOf,
  parseBytes32,
  parseClusterId,
  parsedBy,
  parseEvmAddress,
  parseNodeId,
  parsePeerId,
  parseTxId,
  type ReadBy,
  type TxId,
  timeMs,
  unwrap,
  wholeNumber,
  wordOf,
} from "@quorate/core";

// The file format of the list of ids that the old cluster used. It is ASCII text: one line of JSON,
// then a line for each id, sorted by the id's contract key. The new cluster's charter holds the
// file's SHA-256.

export const LIST_FILE = "old-ids.txt";

/**
 * The possible states of an old id, in ascending precedence. If the sources disagree about an id,
 * the later state in this list wins.
 */
export const STATES = ["OPEN", "ABORTED", "DECIDED", "DISPUTED", "RECORDED"] as const;
export type State = (typeof STATES)[number];

export const isUnfinished = (state: State): boolean => state !== "RECORDED" && state !== "ABORTED";

export interface OldId {
  /** The key under which the old contract stores this id. */
  readonly key: Bytes32;
  readonly state: State;
  /** The id's value, or null if it has none. Like `blockNumber`, it is decimal text. */
  readonly value: string | null;
  readonly blockNumber: string | null;
  readonly txHash: string | null;
  /**
   * The transaction id. Null if it is known only from the contract, which stores hashed keys and
   * not ids.
   */
  readonly txId: TxId | null;
}

const banJson = fieldsOf({
  peerId: parsedBy(parsePeerId),
  nodeId: parsedBy(parseNodeId),
  reason: wordOf(["DOUBLE_VOTING", "INVALID_SIGNATURE"]),
  txId: parsedBy(parseTxId),
  bannedAtMs: timeMs,
});
export type OldBan = ReadBy<typeof banJson>;

export const headerJson = fieldsOf({
  format: wordOf([formatMark("oldIds")]),
  clusterId: parsedBy(parseClusterId),
  chainId: wholeNumber,
  contractAddress: parsedBy(parseEvmAddress),
  ids: wholeNumber,
  bans: listOf(banJson, LIMITS.trusteesMax),
});
export type ListHeader = ReadBy<typeof headerJson>;

/** Maximum length of a line. A line with the longest id and value takes 314 bytes. */
export const LINE_BYTES_MAX = 512;
const LINE =
  /^(0x[\da-f]{64}) ([A-Z]+) (?:-|(\d{1,20})) (?:- -|(\d{1,20}) (0x[\da-f]{64}))(?: (.+))?$/;

export function formatLine({ key, state, value, blockNumber, txHash, txId }: OldId): string {
  const line = `${key} ${state} ${value ?? "-"} ${blockNumber ?? "-"} ${txHash ?? "-"}`;
  return txId === null ? `${line}\n` : `${line} ${txId}\n`;
}

/** Parses one line of the list of old ids. Null if the line is malformed. */
export function parseLine(line: string): OldId | null {
  const [, key, word, value = null, blockNumber = null, txHash = null, id] = LINE.exec(line) ?? [];
  const state = STATES.find((one) => one === word);
  const txId = id === undefined ? null : parseTxId(id);
  if (state === undefined || txId?.ok === false) return null;
  const parsed = { key: unwrap(parseBytes32(key)), txId: txId?.value ?? null };
  return { ...parsed, state, value, blockNumber, txHash };
}

/**
 * Describes an old id's outcome and contract, as part of a sentence. Keep the words "the contract
 * holds N for it": clients parse them to treat a repeated vote as done, instead of asking for a new
 * id.
 */
export function describeOldId(id: OldId, header: ListHeader): string {
  const contract = `the old contract ${header.contractAddress} on chain ${header.chainId}`;
  const absent = "the contract had no record of it at the migration";
  const outcomes: Readonly<Record<State, string>> = {
    RECORDED: `the contract holds ${id.value} for it since block ${id.blockNumber}`,
    DISPUTED: `it counted as confirmed, but ${absent}`,
    DECIDED: `the value ${id.value} was decided, but ${absent}`,
    ABORTED: `it was aborted, and ${absent}`,
    OPEN: `it was never decided, and ${absent}`,
  };
  return `the pre-charter cluster ${header.clusterId} used it with ${contract}: ${outcomes[id.state]}`;
}
