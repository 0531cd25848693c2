import { type AbortOptions, StoreError } from "@quorate/core/ports";
import { EtcdPermissionDeniedError } from "etcd3";
import * as op from "../client/ops.ts";
import type { Etcd } from "../layout/changes.ts";
import { dataVersionOf } from "../tally/cluster-config.ts";

/**
 * Sets the version of the cluster's data layout in etcd. Idempotent, and never lowers the version.
 * @throws StoreError SCHEMA if a newer release has set it
 */
export async function raiseDataVersion(
  etcd: Etcd,
  version: number,
  options?: AbortOptions,
): Promise<void> {
  const { hosts, keys } = etcd;
  for (;;) {
    const { kvs } = await hosts.range("config", { key: op.keyBytes(keys.dataVersion) }, options);
    const [mark] = kvs;
    const present = dataVersionOf(etcd, mark);
    if (!present.ok) throw present.error;
    if (present.value !== undefined && present.value >= version) return;
    const compare = [op.unchanged(keys.dataVersion, BigInt(mark?.mod_revision ?? 0))];
    const success = [op.put(keys.dataVersion, String(version))];
    if ((await hosts.write("config", { compare, success }, options)).succeeded) return;
  }
}

/**
 * Whether this user may write the data version. It sends a Txn whose guard always fails, since etcd
 * checks permissions even for a branch that never runs.
 */
export async function mayRaiseDataVersion(
  { hosts, keys }: Etcd,
  options?: AbortOptions,
): Promise<boolean> {
  const compare = [op.absent(keys.dataVersion), op.present(keys.dataVersion)];
  try {
    await hosts.txn("config", { compare, success: [op.put(keys.dataVersion, "")] }, options);
    return true;
  } catch (error) {
    if (error instanceof StoreError && error.cause instanceof EtcdPermissionDeniedError)
      return false;
    throw error;
  }
}
