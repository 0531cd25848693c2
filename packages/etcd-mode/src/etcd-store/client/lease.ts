import { assert } from "@quorate/core";
import { type Clock, untilAborted } from "@quorate/core/ports";
import type { ILeaseKeepAliveResponse } from "etcd3";
import type { Attempt } from "./endpoint.ts";
import type { CallOptions, EtcdHosts } from "./etcd-hosts.ts";

export interface Lease {
  /** The lease's id in decimal, as etcd's protocol carries it. */
  readonly id: string;
  readonly ttlSeconds: number;
  /**
   * The monotonic time until which the lease is guaranteed to live, even if the connection fails.
   */
  readonly aliveUntilMs: number;
}

const RETRY_MS = 100;

/** Grants a new lease. Retrying is safe, because a lease whose reply was lost simply expires. */
export async function grantLease(
  hosts: EtcdHosts,
  clock: Clock,
  ttlSeconds: number,
  options: CallOptions,
): Promise<Lease> {
  assert(Number.isInteger(ttlSeconds) && ttlSeconds >= 1, "etcd leases last whole seconds");
  const askedMs = clock.monotonicMs();
  const granted = await hosts.idempotent(
    "lease",
    (client, call) => client.leaseClient.leaseGrant({ TTL: ttlSeconds }, call),
    options,
  );
  return { id: granted.ID, ttlSeconds, aliveUntilMs: askedMs + Number(granted.TTL) * 1_000 };
}

/**
 * Revokes a lease, which deletes its keys. Failures are ignored, because the lease then simply
 * expires.
 */
export async function revokeLease(hosts: EtcdHosts, lease: Lease): Promise<void> {
  await hosts
    .idempotent("lease", (client, call) => client.leaseClient.leaseRevoke({ ID: lease.id }, call))
    // The lease is already gone, or etcd is unreachable and it will expire.
    .catch(() => {});
}

/**
 * Keeps a lease alive. Resolves when the lease is lost: when etcd says so, or when its TTL has run
 * out by the local clock. A failed renewal alone does not end it. Rejects with the signal's reason
 * when aborted.
 */
export async function keepLease(
  hosts: EtcdHosts,
  clock: Clock,
  lease: Lease,
  signal: AbortSignal,
): Promise<void> {
  let { aliveUntilMs } = lease;
  const intervalMs = (lease.ttlSeconds * 1_000) / 3;
  let waitMs = intervalMs;
  for (;;) {
    const aliveMs = Math.max(0, aliveUntilMs - clock.monotonicMs());
    await clock.sleep(Math.min(waitMs, aliveMs), { signal });
    const askedMs = clock.monotonicMs();
    const leftMs = aliveUntilMs - askedMs;
    if (leftMs <= 0) return;
    try {
      // Time a renewal out early only if there is another member to try. Otherwise a slow process
      // would discard every late answer.
      const timeoutMs = hosts.urls.length > 1 ? Math.min(leftMs, intervalMs) : leftMs;
      const ttlSeconds = await renewLease(hosts, lease, { signal, timeoutMs });
      if (ttlSeconds <= 0) return;
      aliveUntilMs = askedMs + ttlSeconds * 1_000;
      waitMs = Math.max(0, askedMs + intervalMs - clock.monotonicMs());
    } catch {
      signal.throwIfAborted();
      waitMs = RETRY_MS;
    }
  }
}

/**
 * Renews the lease once.
 * @returns its new TTL in seconds, or 0 or less if it is gone
 */
export function renewLease(hosts: EtcdHosts, lease: Lease, options: CallOptions): Promise<number> {
  const attempt: Attempt<number> = async (client, call) => {
    const stream = await client.leaseClient.leaseKeepAlive(call);
    const reply = new Promise<ILeaseKeepAliveResponse>((resolve, reject) => {
      stream.on("data", resolve);
      stream.on("error", reject);
      stream.on("end", () => reject(new Error("etcd ended the stream without a reply")));
    });
    stream.write({ ID: lease.id });
    // Close the sending side. The server answers this one request and then ends the stream.
    stream.end();
    return Number((await untilAborted(reply, options.signal)).TTL);
  };
  return hosts.once("lease", attempt, options);
}
