import { assert, LIMITS, type Receipt } from "@quorate/core";
import { type TallyStore, untilAborted } from "@quorate/core/ports";
import { grantLease, type Lease } from "../client/lease.ts";
import * as op from "../client/ops.ts";
import { readEach, readRange } from "../client/ranges.ts";
import { storeErrorOf } from "../client/store-error.ts";
import { type Etcd, readKeys } from "../layout/changes.ts";
import { readReceiptsValue } from "../layout/values.ts";

// How long one lease is reused for new refusal receipts. Its TTL is extended by this much, so that
// the last receipts still get their full lifetime.
const LEASE_USED_SECONDS = LIMITS.receiptsTtlSeconds / 4;
// Maximum refusal receipts that one call may list. The names of this many keys take 1 MB, and
// values are fetched only as needed.
const LIMIT_MAX = 10_000;
// Keys per read, since each value can have 60 kB.
const GETS_PER_TXN = 50;

/**
 * Stores receipts (signed refusals of messages) under etcd leases. They expire long after they have
 * been copied to PostgreSQL.
 */
export function receiptsIn(etcd: Etcd): Pick<TallyStore, "recordReceipts" | "readReceipts"> {
  const { hosts, keys, clusterId, clock } = etcd;
  let current: { readonly lease: Promise<Lease>; readonly untilMs: number } | null = null;

  const leaseInUse = async (signal: AbortSignal | undefined): Promise<Lease> => {
    const nowMs = clock.monotonicMs();
    if (current === null || current.untilMs <= nowMs) {
      // The caller's signal is not passed, because other calls wait for the same lease.
      const lease = grantLease(hosts, clock, LIMITS.receiptsTtlSeconds + LEASE_USED_SECONDS, {});
      current = { lease, untilMs: nowMs + LEASE_USED_SECONDS * 1_000 };
    }
    const inUse = current;
    return await untilAborted(inUse.lease, signal).catch((error: unknown) => {
      if (current === inUse) current = null;
      throw error;
    });
  };

  return {
    // The key is derived from the first refusal receipt, so a retry after a lost reply is
    // idempotent.
    recordReceipts: async (receipts, options) => {
      const [first] = receipts;
      if (first === undefined) return;
      const value = JSON.stringify(receipts);
      const isReadable = readReceiptsValue(value, first).ok && first.clusterId === clusterId;
      assert(isReadable, "receipts of one write are few, in order, and of one run in this cluster");
      const key = keys.receipts(first.nodeId, first.runStartedAtMs, first.sequence);
      for (let renewed = false; ; renewed = true) {
        const txn = op.putOnce(key, value, (await leaseInUse(options?.signal)).id);
        try {
          await hosts.write("receipts", txn, options);
          return;
        } catch (error) {
          const failure = storeErrorOf(error, "receipts");
          if (renewed || failure.code !== "REFUSED") throw failure;
          // The lease may be gone, for example after a restore. Nothing was written, so retry with
          // a new lease.
          current = null;
        }
      }
    },

    // Selects the most recently written refusal receipts, and sorts them by their own timestamps.
    readReceipts: async (limit, options) => {
      assert(limit >= 1 && limit <= LIMIT_MAX, `1 to ${LIMIT_MAX} receipts are read at once`);
      const how = { keys_only: true, sort_target: "Mod", sort_order: "Descend", limit } as const;
      const named = await readRange(hosts, "receipts", op.getRange(keys.allReceipts, how), options);
      const newest: Receipt[] = [];
      for (const part of op.chunksOf(named.kvs, GETS_PER_TXN)) {
        if (newest.length >= limit) break;
        const gets = part.map(({ key }) => ({ request_range: { key } }));
        // A key that expired between the two reads returns nothing.
        for (const kvs of await readEach(hosts, "receipts", gets, options))
          if (newest.length < limit)
            newest.push(...readKeys(etcd, "receipts", kvs).flatMap(({ receipts }) => receipts));
      }
      return newest.sort(newestFirst).slice(0, limit);
    },
  };
}

function newestFirst(a: Receipt, b: Receipt): number {
  return (
    b.issuedAtMs - a.issuedAtMs ||
    (a.nodeId === b.nodeId ? b.sequence - a.sequence : a.nodeId < b.nodeId ? -1 : 1)
  );
}
