import { assert, type TxId } from "@quorate/core";
import type { AbortOptions, OpenIndex, TallyStore, TransactionLists } from "@quorate/ports";
import type { IKeyValue } from "etcd3";
import { get, getOldest, getRange, keyBytes, textOf } from "../client/ops.ts";
import { readEach, readRange } from "../client/ranges.ts";
import { type Etcd, ignore, readKey, readKeys } from "../layout/changes.ts";
import { parseKey } from "../layout/keys.ts";
import { readVotes } from "../layout/read-votes.ts";
import { openIndexIn } from "./open-index.ts";

const PAGE_MAX = 1_000;
// The maximum number of ids that Quorate opens in one etcd revision.
const SIBLINGS_MAX = 128;
const CURSORS_MAX = 1_000;

interface Place {
  readonly txId: TxId;
  /** The revision in which the id was opened. */
  readonly created: bigint;
}

interface Row extends Place {
  readonly kv: IKeyValue;
}

type Calls = "listTransactions" | "readVotesOf" | "readPresence";

export function listsIn(etcd: Etcd): Pick<TallyStore, Calls> & TransactionLists & OpenIndex {
  const { hosts, keys, logger } = etcd;
  /**
   * Caches the creation revision of each recent page's last id, because a caller may purge a page
   * before it asks for the next.
   */
  const cursors = new Map<TxId, bigint>();

  const placeOf = async (txId: TxId, options?: AbortOptions): Promise<Place | null> => {
    const range = { key: keyBytes(keys.status(txId)), keys_only: true };
    const created =
      cursors.get(txId) ?? (await hosts.range("list", range, options)).kvs[0]?.create_revision;
    return created === undefined ? null : { txId, created: BigInt(created) };
  };

  const remember = ({ txId, created }: Place): void => {
    cursors.delete(txId);
    cursors.set(txId, created);
    const [oldest = txId] = cursors.keys();
    if (cursors.size > CURSORS_MAX) cursors.delete(oldest);
  };

  const withRecords = async (rows: readonly Row[], revision: string, options?: AbortOptions) => {
    const reads = rows.map(({ txId }) => get(keys.record(txId), { revision }));
    const records = await readEach(hosts, "list", reads, options);
    return rows.flatMap(({ txId, kv }, at) => {
      const status = readKey(keys, "status", kv)?.status ?? null;
      const record = readKey(keys, "record", records[at]?.[0])?.record;
      if (status !== null && record !== undefined) return [{ txId, status, record }];
      logger.warn("a transaction without a readable status and record is not listed", { txId });
      return [];
    });
  };

  return {
    ...openIndexIn(etcd),

    // If the cursor's id is neither cached nor in etcd, the listing restarts at the oldest id.
    listTransactions: async ({ after, limit }, options) => {
      assert(limit >= 1 && limit <= PAGE_MAX, `a page is of 1 to ${PAGE_MAX} transactions`);
      let place = after === null ? null : await placeOf(after, options);
      for (let since = place?.created ?? 0n; ; ) {
        const { rows, revision, cut } = await readRows(etcd, since, limit, options);
        const from = place;
        const page = rows.filter((row) => from === null || isAfter(row, from)).slice(0, limit);
        const last = page.at(-1);
        if (last === undefined) {
          if (cut === null) return [];
          // Forged keys filled the reply, since Quorate never creates this many in one revision.
          // Skip past them.
          since = cut > since ? cut : since + 1n;
          continue;
        }
        const listed = await withRecords(page, revision, options);
        // If a page had only forged keys, read on, because an empty result would look like the end.
        if (listed.length > 0) {
          remember(page.findLast((row) => row.txId === listed.at(-1)?.txId) ?? last);
          return listed;
        }
        place = last;
        since = last.created;
      }
    },

    readVotesOf: async (nodeId, txIds, options) => {
      const reads = txIds.map((txId) => get(keys.vote(txId, nodeId)));
      const found = await readEach(hosts, "list", reads, options);
      const votes = await readVotes(etcd, found.flat(), undefined, options);
      return found.flat().flatMap((kv) => votes.get(kv)?.vote ?? []);
    },

    readPresence: async (options) => {
      const { kvs } = await readRange(hosts, "presence", getRange(keys.presences), options);
      return readKeys(etcd, "presence", kvs).flatMap(({ presence }) => presence ?? []);
    },
  };
}

/**
 * Statuses created at or after revision `since`, oldest first. `cut` is the revision whose rows
 * were held back for a later page.
 */
async function readRows(etcd: Etcd, since: bigint, limit: number, options?: AbortOptions) {
  const { hosts, keys } = etcd;
  // etcd leaves the order within one revision undefined, so fetch extra rows and sort them here.
  const fetched = limit + 2 * SIBLINGS_MAX;
  const read = getOldest(keys.statuses, fetched, { min_create_revision: since.toString() });
  const { kvs, revision } = await readRange(hosts, "list", read, options);
  const rows = kvs.flatMap((kv): Row[] => {
    const key = parseKey(keys, textOf(kv.key));
    if (key.kind !== "status") return ignore(etcd, kv, "not a status");
    return [{ txId: key.txId, created: BigInt(kv.create_revision), kv }];
  });
  rows.sort((a, b) => (isAfter(a, b) ? 1 : -1));
  // The newest revision's rows may be incomplete, so leave them for the next page.
  const cut = kvs.length < fetched ? null : BigInt(kvs.at(-1)?.create_revision ?? 0);
  return { rows: rows.filter((row) => row.created !== cut), revision, cut };
}

function isAfter(row: Place, other: Place): boolean {
  return row.created === other.created ? row.txId > other.txId : row.created > other.created;
}
