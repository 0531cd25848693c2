import { text } from "node:stream/consumers";
import { hostOf } from "@quorate/core";
import type { NodeSettings } from "@quorate/platform/settings";
import { check, type DoctorCheck, probe } from "../check.ts";
import { getFromMember } from "./http.ts";

/**
 * After this many Raft entries, a member drops all but the last 5,000 from memory. An entry of
 * batched votes takes up to 65 kB, so etcd 3.5's default of 100,000 would need over 6 GB.
 */
export const SNAPSHOT_COUNT = 1_000;

/** The same limit as in the alert EtcdMemoryAtRisk. */
const WRITES_PER_SNAPSHOT_MAX = 5_000;
const TIMEOUT_MS = 3_000;

/**
 * Warns of members that keep too many Raft entries in memory. etcd does not report its
 * `snapshot-count`, so this compares its writes with its snapshots. A member that has written little
 * since it started can't be judged, and so there is no result "ok".
 */
export async function checkRaftLogs(etcd: NodeSettings["etcd"]): Promise<DoctorCheck[]> {
  const found = await Promise.all(
    etcd.hosts.map(async (url) => {
      const ask = async (signal: AbortSignal) =>
        text(await getFromMember(new URL("/metrics", url), etcd, signal));
      const metrics = await probe(ask, TIMEOUT_MS);
      const isUnbounded = metrics.ok && writesPerSnapshot(metrics.value) > WRITES_PER_SNAPSHOT_MAX;
      return isUnbounded ? [hostOf(url)] : [];
    }),
  );
  const hosts = found.flat();
  if (hosts.length === 0) return [];
  const detail = `the Raft log of ${hosts.join(", ")} grows beyond ${WRITES_PER_SNAPSHOT_MAX} entries, which can exhaust a member's memory under load`;
  const advice = `set snapshot-count to ${SNAPSHOT_COUNT}, and restart one member at a time: see docs/operate/etcd.md#memory`;
  return [check("etcd memory", "warn", detail, advice)];
}

/** A write to the WAL holds one or more entries, so this is a lower bound of `snapshot-count`. */
function writesPerSnapshot(metrics: string): number {
  const countOf = (histogram: string): number =>
    Number(new RegExp(`^${histogram}_count (\\S+)$`, "m").exec(metrics)?.[1]);
  const snapshots = countOf("etcd_debugging_snap_save_total_duration_seconds");
  return countOf("etcd_disk_wal_fsync_duration_seconds") / (snapshots + 1);
}
