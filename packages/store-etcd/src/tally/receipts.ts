import { assert, LIMITS, type Receipt } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import type { IRequestOp } from "etcd3";
import { type CallOptions, type EtcdHosts, untilAborted } from "../client/etcd-hosts.ts";
import { parseKey } from "../layout/keys.ts";
import { grantLease, type Lease } from "../client/lease.ts";
import { keyBytes, putOnce, rangeEnd, textOf } from "../client/ops.ts";
import { readRanges } from "../client/ranges.ts";
import type { Etcd } from "../layout/changes.ts";
import { storeErrorOf } from "../client/store-error.ts";
import { readReceiptsValue } from "../layout/values.ts";

// One lease serves what is written in this time, and so it lasts that much longer than the receipts must.
const LEASE_USED_SECONDS = LIMITS.receiptsTtlSeconds / 4;
// A read's bound: the keys' names alone are 1 MB, and their values are fetched only as far as needed.
const LIMIT_MAX = 10_000;
// Values of 60 kB each in one reply.
const GETS_PER_TXN = 50;

/** Receipts on leases: they vanish by themselves, long after history has them. */
export class ReceiptShelf {
  readonly #hosts: EtcdHosts;
  readonly #reading: Etcd;
  readonly #clock: Clock;
  #lease: { readonly lease: Promise<Lease>; readonly untilMs: number } | null = null;

  constructor(hosts: EtcdHosts, reading: Etcd, clock: Clock) {
    this.#hosts = hosts;
    this.#reading = reading;
    this.#clock = clock;
  }

  /** The first receipt names the key, so a repetition after a lost reply changes nothing. */
  async record(receipts: readonly Receipt[], options: CallOptions): Promise<void> {
    const [first] = receipts;
    if (first === undefined) return;
    const { keys, clusterId } = this.#reading;
    const value = JSON.stringify(receipts);
    const isReadable = readReceiptsValue(value, first).ok && first.clusterId === clusterId;
    assert(isReadable, "receipts of one write are few, in order, and of one run in this cluster");
    const key = keys.receipts(first.nodeId, first.runStartedAtMs, first.sequence);
    for (let renewed = false; ; renewed = true) {
      const txn = putOnce(key, value, (await this.#leaseInUse(options)).id);
      try {
        await this.#hosts.once("receipts", (client, call) => client.kv.txn(txn, call), options);
        return;
      } catch (error) {
        const failure = storeErrorOf(error, "receipts");
        if (renewed || failure.code !== "REFUSED") throw failure;
        // The lease may be gone, as after a restored backup: nothing was written, and a new one will do.
        this.#lease = null;
      }
    }
  }

  async #leaseInUse(options: CallOptions): Promise<Lease> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#lease === null || this.#lease.untilMs <= nowMs) {
      const ttlSeconds = LIMITS.receiptsTtlSeconds + LEASE_USED_SECONDS;
      this.#lease = {
        // Not under the caller's signal: other calls wait for the same lease.
        lease: grantLease(this.#hosts, this.#clock, ttlSeconds, {}),
        untilMs: nowMs + LEASE_USED_SECONDS * 1_000,
      };
    }
    const inUse = this.#lease;
    try {
      return await untilAborted(inUse.lease, options.signal);
    } catch (error) {
      if (this.#lease === inUse) this.#lease = null;
      throw error;
    }
  }

  /** The newest by the order of their writing, sorted by the time they bear. */
  async newest(limit: number, options: CallOptions): Promise<readonly Receipt[]> {
    assert(limit >= 1 && limit <= LIMIT_MAX, `1 to ${LIMIT_MAX} receipts are read at once`);
    const { keys, logger } = this.#reading;
    const range = {
      key: keyBytes(keys.allReceipts),
      range_end: rangeEnd(keys.allReceipts),
      keys_only: true,
      sort_target: "Mod",
      sort_order: "Descend",
      limit,
    } as const;
    const read = (reads: readonly IRequestOp[]): ReturnType<typeof readRanges> =>
      readRanges(this.#hosts, "receipts", reads, options);
    const named = (await read([{ request_range: range }])).ranges[0]?.kvs ?? [];
    const newest: Receipt[] = [];
    for (let at = 0; at < named.length && newest.length < limit; at += GETS_PER_TXN) {
      const gets = named
        .slice(at, at + GETS_PER_TXN)
        .map(({ key }) => ({ request_range: { key } }));
      for (const { kvs } of (await read(gets)).ranges) {
        const [kv] = kvs;
        // Expired between the two reads.
        if (kv === undefined || newest.length >= limit) continue;
        const keyText = textOf(kv.key);
        const key = parseKey(keys, keyText);
        const list = key.kind === "receipts" ? readReceiptsValue(textOf(kv.value), key) : null;
        if (list?.ok === true) newest.push(...list.value);
        else
          logger.warn("unreadable key in etcd is ignored", {
            etcdPath: keyText,
            problem: list?.error ?? "not a place for receipts",
          });
      }
    }
    return newest.sort(newestFirst).slice(0, limit);
  }
}

function newestFirst(a: Receipt, b: Receipt): number {
  return (
    b.issuedAtMs - a.issuedAtMs ||
    (a.nodeId === b.nodeId ? b.sequence - a.sequence : a.nodeId < b.nodeId ? -1 : 1)
  );
}
