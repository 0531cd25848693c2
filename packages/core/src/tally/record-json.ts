import { parseBytes32, parseNodeId, parseWideValue } from "../ids.ts";
import { LIMITS } from "../limits.ts";
import { err, ok } from "../result.ts";
import {
  epochNumber,
  fieldsOf,
  listOf,
  nullable,
  parsedBy,
  type Reader,
  refined,
  textLike,
  timeMs,
  trueOrFalse,
  wordOf,
} from "../strict-json.ts";
import { ABORT_REASONS, type TxRecord } from "./tally.ts";

/** The decision record with its value as decimal text, as etcd and evidence files hold it. */
export interface RecordJson extends Omit<TxRecord, "value"> {
  readonly value: string | null;
}

export const nodeIds = listOf(parsedBy(parseNodeId), LIMITS.trusteesMax);

/**
 * The chain transaction's hash. Empty if the submitter found the value on the chain without a
 * transaction of its own.
 */
const txHash: Reader<string> = (input, at) => {
  const hash = input === "" ? ok("") : parseBytes32(input);
  return hash.ok ? hash : err(`${at}: ${hash.error.message}`);
};

export const recordFromJson = fieldsOf<TxRecord>({
  epoch: epochNumber,
  excluded: nodeIds,
  openedAtMs: timeMs,
  deadlineAtMs: nullable(timeMs),
  value: nullable(parsedBy(parseWideValue)),
  unanimous: trueOrFalse,
  thresholdAtMs: nullable(timeMs),
  reason: nullable(wordOf(ABORT_REASONS)),
  offenders: nodeIds,
  absent: nullable(nodeIds),
  chain: nullable(fieldsOf({ txHash, blockNumber: textLike(/^[0-9]{1,20}$/, "a block number") })),
});

export function recordToJson(record: TxRecord): RecordJson {
  return { ...record, value: record.value === null ? null : record.value.toString() };
}

/** Validates a record's JSON, and returns it with its keys in canonical order. */
export const recordJson: Reader<RecordJson> = refined(recordFromJson, (record) =>
  ok(recordToJson(record)),
);
