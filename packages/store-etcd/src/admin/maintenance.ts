import type { AbortOptions, TallyMaintenance } from "@quorate/ports";
import type { IAlarmRequest } from "etcd3";
import { below } from "../client/ops.ts";
import { hasCode } from "../client/store-error.ts";
import type { Etcd } from "../layout/changes.ts";

// A member answers nothing while it rewrites its file: about 10 s for 2 GiB on a slow disk.
const DEFRAGMENT_TIMEOUT_MS = 120_000;
// etcd visits every key to free the pages: about a minute for the keys of a million ids.
const COMPACT_TIMEOUT_MS = 900_000;

export function maintenanceOf(
  { hosts, keys }: Etcd,
  quotaBytes: number | null,
): Omit<TallyMaintenance, "purge" | "drop" | "repairIndex"> {
  const statuses = (options?: AbortOptions) =>
    hosts.each("maintenance", (client, call) => client.maintenance.status(call), options);
  const alarm = (request: IAlarmRequest, options?: AbortOptions) =>
    hosts.idempotent("maintenance", (c, call) => c.maintenance.alarm(request, call), options);

  return {
    countTransactions: async (options) => {
      const range = { ...below(keys.statuses), count_only: true };
      return Number((await hosts.range("list", range, options)).count);
    },

    // Of the largest of the members that are configured.
    storage: async (options) => {
      const members = await statuses(options);
      const { alarms } = await alarm({ action: "Get" }, options);
      const largest = (sizes: readonly string[]): number => Math.max(0, ...sizes.map(Number));
      return {
        dbSizeBytes: largest(members.map(({ answer }) => answer.dbSize)),
        dbSizeInUseBytes: largest(members.map(({ answer }) => answer.dbSizeInUse)),
        quotaBytes,
        alarms: [...new Set(alarms.map((one) => one.alarm.toUpperCase()))],
      };
    },

    compact: async (revision, options) => {
      const request = { revision: revision.toString(), physical: options?.inBackground !== true };
      const slow = { timeoutMs: COMPACT_TIMEOUT_MS, ...options };
      try {
        await hosts.idempotent("maintenance", (c, call) => c.kv.compact(request, call), slow);
        return true;
      } catch (error) {
        // "has been compacted": by an earlier call, by another collector, or by etcd itself.
        if (hasCode(error, "CORRUPT")) return false;
        throw error;
      }
    },

    defragment: async (options) => {
      const leaders = (await statuses(options))
        .filter(({ answer }) => answer.leader === answer.header.member_id)
        .map(({ url }) => url);
      const slow = { timeoutMs: DEFRAGMENT_TIMEOUT_MS, ...options };
      // The leader last: while it does not answer the others would elect another, and once is enough.
      for (const leads of [false, true]) {
        const among = (url: string): boolean => leaders.includes(url) === leads;
        await hosts.each("maintenance", (c, call) => c.maintenance.defragment(call), slow, among);
      }
    },

    disarm: async (options) => {
      const { alarms } = await alarm({ action: "Get" }, options);
      // Only the quota's: a CORRUPT alarm says that members differ, which is a person's to look at.
      const full = alarms.filter((one) => one.alarm.toUpperCase() === "NOSPACE");
      for (const { memberID } of full)
        await alarm({ action: "Deactivate", memberID, alarm: "Nospace" }, options);
      return full.length;
    },
  };
}
