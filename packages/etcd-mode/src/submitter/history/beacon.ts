import type { TallyFeed } from "@quorate/core/ports";
import { Job, type JobDependencies, type Running } from "@quorate/core/runtime";
import type { Options } from "@quorate/engine";
import type { Projector } from "./projector.ts";

/**
 * Minimum time between two writes, in ms. A rollback of less than this may go unnoticed once etcd
 * has reused and compacted the lost revision numbers.
 */
const EVERY_MS = 5_000;

interface BeaconDependencies extends JobDependencies {
  readonly store: Pick<TallyFeed, "writeBeacon">;
  readonly projector: Pick<Projector, "rowsCopied" | "rollback">;
}

/**
 * Rewrites etcd's beacon whenever history has new rows or has noticed a rollback. The beacon serves
 * processes that were offline meanwhile. History does not wait for it, and an idle cluster writes
 * nothing.
 */
export function beaconWriter(dependencies: BeaconDependencies): Running {
  const { store, projector } = dependencies;
  let written = { rows: 0, rollbackAtMs: 0 };
  const work = async (options: Options): Promise<void> => {
    const due = { rows: projector.rowsCopied, rollbackAtMs: projector.rollback?.atMs ?? 0 };
    if (due.rows === written.rows && due.rollbackAtMs === written.rollbackAtMs) return;
    await store.writeBeacon(due.rollbackAtMs, options);
    written = due;
  };
  const plan = { name: "writing etcd's beacon", everyMs: () => EVERY_MS, work, advisory: true };
  return new Job(plan, dependencies);
}
