import { addViolation, type NodeId, type Verify, type ViolationType } from "@quorate/core";
import type {
  AbortOptions,
  ClusterConfig,
  StandaloneViolation,
  TallyReader,
  TallyStore,
  VersionedSnapshot,
} from "@quorate/core/ports";
import { overriding } from "../util/port-overrides.ts";
import { countsIn, everyCharter, verifyViolation } from "./verify-violation.ts";

/**
 * Wraps the store so that reads omit violations whose evidence does not verify. A forged violation
 * could invalidate an honest trustee's vote, or be mistaken for the record of the forger's own
 * offence.
 */
export function withVerifiedReads<Store extends TallyReader>(
  store: Store,
  config: () => ClusterConfig,
  verify: Verify,
): Store {
  const isBacked = (violation: StandaloneViolation["violation"]): boolean =>
    verifyViolation(violation, everyCharter(config()), verify);
  const verified = snapshotVerifier(store, config, verify);
  return overriding<TallyReader>(store, {
    read: async (txId, options) => verified(await store.read(txId, options), options),
    readViolations: async (txId, options) =>
      (await store.readViolations(txId, options)).filter(isBacked),
    listViolations: async (page, options) => {
      const { violations, next } = await store.listViolations(page, options);
      return { violations: violations.filter(isBacked), next };
    },
  }) as Store;
}

/** Like `withVerifiedReads`, but also filters the snapshot that a failed etcd commit returns. */
export function withVerifiedViolations<Store extends TallyStore & TallyReader>(
  store: Store,
  config: () => ClusterConfig,
  verify: Verify,
): Store {
  const verified = snapshotVerifier(store, config, verify);
  return overriding<TallyStore & TallyReader>(withVerifiedReads(store, config, verify), {
    commit: async (commits, epochVersion, options) => {
      const outcomes = await store.commit(commits, epochVersion, options);
      return Promise.all(
        outcomes.map(async (outcome) =>
          outcome.kind === "committed"
            ? outcome
            : { ...outcome, fresh: await verified(outcome.fresh, options) },
        ),
      );
    },
  }) as Store;
}

function snapshotVerifier(store: TallyReader, config: () => ClusterConfig, verify: Verify) {
  return async (read: VersionedSnapshot, options?: AbortOptions): Promise<VersionedSnapshot> => {
    const { txId, record, violations: claimed } = read.snapshot;
    // Missed deadlines (`SILENT_FAILURE`) need no verification: they have no signed evidence, and
    // change no decision.
    if ([...claimed.values()].every((types) => types.size === 1 && types.has("SILENT_FAILURE")))
      return read;
    const violations = new Map<NodeId, Set<ViolationType>>();
    for (const violation of await store.readViolations(txId, options)) {
      const { nodeId, type } = violation;
      if (nodeId === null || claimed.get(nodeId)?.has(type) !== true) continue;
      if (countsIn(record?.epoch, violation, config(), verify))
        addViolation(violations, nodeId, type);
    }
    return { ...read, snapshot: { ...read.snapshot, violations } };
  };
}
