import { assert, parseTxId, type TxId } from "@quorate/core";
import type {
  AbortOptions,
  IndexRepair,
  ListedTransaction,
  OpenIndex,
  PageRequest,
  TransactionLists,
  TransactionsPage,
} from "@quorate/core/ports";
import type { IKeyValue, IRequestOp } from "etcd3";
import { KeyPager } from "../client/key-pager.ts";
import * as op from "../client/ops.ts";
import { readEach, readRange } from "../client/ranges.ts";
import { type Etcd, ignore, readKey } from "../layout/changes.ts";
import type { Keys } from "../layout/keys.ts";

const PAGE_MAX = 1_000;
/** Maximum index repairs per Txn. Each is a nested Txn, and etcd allows 128 operations per Txn. */
const REPAIRS_PER_TXN = 100;

/** The keys of one id, not parsed yet. */
interface Row {
  readonly txId: TxId;
  readonly status: IKeyValue | undefined;
  readonly record: IKeyValue | undefined;
}

/**
 * Reads and repairs the index of open ids. It also lists all stored ids, against which the index is
 * checked.
 */
export function openIndexIn(etcd: Etcd): TransactionLists & OpenIndex {
  const { hosts, keys } = etcd;
  const readIndex = idsBelow(etcd, keys.openIndex);
  const readStatuses = idsBelow(etcd, keys.statuses);
  return {
    listOpen: async (page, options) => {
      const { ids, next } = await readIndex(page, options);
      const reads = ids.flatMap(({ txId }) => [
        op.get(keys.status(txId)),
        op.get(keys.record(txId)),
      ]);
      const found = await readEach(hosts, "list", reads, options);
      const rows = ids.map(({ txId }, at) => ({
        txId,
        status: found[2 * at]?.[0],
        record: found[2 * at + 1]?.[0],
      }));
      return pageOf(etcd, rows, next);
    },

    listStored: async (page, options) => {
      const { ids, next } = await readStatuses(page, options);
      const paths = ids.map(({ txId }) => keys.record(txId));
      const found = await readNeighbours(etcd, paths, options);
      const records = new Map(found.map((kv) => [op.textOf(kv.key), kv]));
      const rows = ids.map(({ txId, kv }) => ({
        txId,
        status: kv,
        record: records.get(keys.record(txId)),
      }));
      return pageOf(etcd, rows, next);
    },

    repairIndex: async (repairs, options) => {
      const reads = repairs.map(({ txId }) => op.get(keys.open(txId), { keys_only: true }));
      const entries = await readEach(hosts, "list", reads, options);
      const needed = repairs.filter(({ change }, at) => {
        const isIndexed = entries[at]?.length === 1;
        return change === "add" ? !isIndexed : isIndexed;
      });
      for (const part of op.chunksOf(needed, REPAIRS_PER_TXN)) {
        const success = part.map((repair) => repairOp(keys, repair));
        await hosts.write("maintenance", { success }, options);
      }
    },
  };
}

function repairOp(keys: Keys, { txId, version, change }: IndexRepair): IRequestOp {
  const write = change === "add" ? op.put(keys.open(txId), "") : op.remove(keys.open(txId));
  return op.nested({ compare: [op.unchanged(keys.status(txId), version)], success: [write] });
}

/** Pages through keys that consist of a prefix and an id. */
function idsBelow(etcd: Etcd, prefix: string) {
  const pager = new KeyPager(etcd.hosts, "list", prefix);
  return async ({ after, limit }: PageRequest, options?: AbortOptions) => {
    assert(limit >= 1 && limit <= PAGE_MAX, `a page is of 1 to ${PAGE_MAX} transactions`);
    const cursor = after === null ? null : op.keyBytes(`${prefix}${after}`);
    const { kvs, next } = await pager.read(cursor, limit, options);
    const ids = kvs.flatMap((kv) => {
      const txId = parseTxId(op.textOf(kv.key.subarray(prefix.length)));
      return txId.ok ? [{ txId: txId.value, kv }] : ignore(etcd, kv, "not a transaction id");
    });
    return { ids, next: next?.toString("latin1", prefix.length) ?? null };
  };
}

/** Reads sorted keys as one range, or one by one if other keys lie between them. */
async function readNeighbours(
  { hosts }: Etcd,
  paths: readonly string[],
  options?: AbortOptions,
): Promise<readonly IKeyValue[]> {
  const first = paths[0];
  const last = paths.at(-1);
  if (first === undefined || last === undefined) return [];
  // The limit leaves room for ids that have opened since the statuses were read.
  const range = { range_end: op.keyAfter(op.keyBytes(last)), limit: 2 * paths.length };
  const { kvs, more } = await readRange(hosts, "list", op.get(first, range), options);
  if (!more) return kvs;
  const reads = paths.map((path) => op.get(path));
  return (await readEach(hosts, "list", reads, options)).flat();
}

function pageOf(
  { keys, logger }: Etcd,
  rows: readonly Row[],
  next: string | null,
): TransactionsPage {
  const transactions: ListedTransaction[] = [];
  const orphans: { txId: TxId; version: bigint }[] = [];
  for (const row of rows) {
    const { txId } = row;
    const version = BigInt(row.status?.mod_revision ?? 0);
    const created = BigInt(row.status?.create_revision ?? 0);
    const status = readKey(keys, "status", row.status)?.status;
    const record = readKey(keys, "record", row.record)?.record;
    if (status && record) {
      transactions.push({ txId, status, record, created, version });
      continue;
    }
    orphans.push({ txId, version });
    // A missing record is not worth a warning, because garbage collection may have purged the id
    // between the two reads.
    if (row.record !== undefined)
      logger.warn("a transaction without a readable status and record is not listed", { txId });
  }
  return { transactions, orphans, next };
}
