import {
  type AbortOptions,
  type StoreError,
  type TallyMaintenance,
  untilAborted,
} from "@quorate/core/ports";
import type { IAlarmRequest } from "etcd3";
import { below } from "../client/ops.ts";
import { hasCode } from "../client/store-error.ts";
import type { Etcd } from "../layout/changes.ts";
import { passOver, type ReachedMember, withMembers } from "./members.ts";

// Timeout of a defragmentation. An etcd member answers nothing while it rewrites its file, which
// takes about 10 s for 2 GiB on a slow disk.
const DEFRAGMENT_TIMEOUT_MS = 120_000;
// Timeout of a compaction. etcd visits every key to free its pages, which takes about a minute for
// a million ids.
const COMPACT_TIMEOUT_MS = 900_000;

export function maintenanceOf(
  { hosts, keys }: Etcd,
  quotaBytes: number | null,
): Omit<TallyMaintenance, "purge" | "drop" | "repairIndex"> {
  const alarm = (request: IAlarmRequest, options?: AbortOptions) =>
    hosts.idempotent("maintenance", (c, call) => c.maintenance.alarm(request, call), options);

  return {
    countTransactions: async (options) => {
      const range = { ...below(keys.statuses), count_only: true };
      return Number((await hosts.range("list", range, options)).count);
    },

    // Reports the database sizes of the largest etcd member.
    storage: async (options) => {
      const members = await withMembers(hosts, options, async (reached) => reached);
      const { alarms } = await alarm({ action: "Get" }, options);
      const largest = (sizes: readonly string[]): number => Math.max(0, ...sizes.map(Number));
      return {
        dbSizeBytes: largest(members.map(({ status }) => status.dbSize)),
        dbSizeInUseBytes: largest(members.map(({ status }) => status.dbSizeInUse)),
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
        // etcd's error "has been compacted" maps to CORRUPT. It means that an earlier call, another
        // process or etcd itself has already compacted this revision.
        if (hasCode(error, "CORRUPT")) return false;
        throw error;
      }
    },

    defragment: (options) =>
      withMembers(hosts, options, async (members) => {
        const leads = ({ status }: ReachedMember) => status.leader === status.header.member_id;
        // Defragment the leader last. It stops answering meanwhile, which triggers an election, and
        // this order causes at most one.
        const ordered = members.toSorted((a, b) => Number(leads(a)) - Number(leads(b)));
        const failures: StoreError[] = [];
        for (const { endpoint } of ordered) {
          options?.signal?.throwIfAborted();
          const done = endpoint.call(
            (c, call) => c.maintenance.defragment(call),
            DEFRAGMENT_TIMEOUT_MS,
          );
          await untilAborted(done, options?.signal).catch((error: unknown) => {
            options?.signal?.throwIfAborted();
            failures.push(passOver(hosts, endpoint.url, error));
          });
        }
        if (failures.length === ordered.length) throw failures[0];
      }),

    disarm: async (options) => {
      const { alarms } = await alarm({ action: "Get" }, options);
      // Disarm only NOSPACE. A CORRUPT alarm means that members have diverged, which an operator
      // must investigate.
      const full = alarms.filter((one) => one.alarm.toUpperCase() === "NOSPACE");
      for (const { memberID } of full)
        await alarm({ action: "Deactivate", memberID, alarm: "Nospace" }, options);
      return full.length;
    },
  };
}
