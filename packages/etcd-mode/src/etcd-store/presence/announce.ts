import { backoffMs, LogPace } from "@quorate/core";
import type { Presence } from "@quorate/core/ports";
import { grantLease, keepLease, revokeLease } from "../client/lease.ts";
import { put } from "../client/ops.ts";
import { storeErrorOf } from "../client/store-error.ts";
import type { Etcd } from "../layout/changes.ts";
import { writePresence } from "../layout/values.ts";

const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 10_000;

/**
 * Publishes a node's presence under an etcd lease until aborted, and publishes it again after a
 * lost lease or an outage.
 */
export async function announcePresence(
  { hosts, keys, clock, logger }: Etcd,
  presence: Presence,
  ttlSeconds: number,
  signal: AbortSignal,
): Promise<void> {
  const { peerId } = presence;
  const value = writePresence(presence);
  const pace = new LogPace();
  let failures = 0;
  while (!signal.aborted) {
    try {
      const lease = await grantLease(hosts, clock, ttlSeconds, { signal });
      try {
        const success = [put(keys.presence(peerId), value, lease.id)];
        await hosts.txn("presence", { success }, { signal });
        failures = 0;
        await keepLease(hosts, clock, lease, signal);
        logger.warn(
          "the etcd lease that shows this process as online was lost; announcing its presence again",
          { peerId },
        );
      } finally {
        await revokeLease(hosts, lease);
      }
    } catch (error) {
      if (signal.aborted) return;
      // Log and retry on every error, even a permanent one, because an operator may fix it while
      // this process runs.
      const { code, message } = storeErrorOf(error, "presence");
      if (pace.isDue(code, clock.monotonicMs()))
        logger.warn("this process could not announce in etcd that it is online; trying again", {
          error: message,
        });
      const retryMs = backoffMs(failures++, RETRY_MS_MIN, RETRY_MS_MAX);
      // An abort ends the sleep early, and then the loop.
      await clock.sleep(retryMs, { signal }).catch(() => {});
    }
  }
}
