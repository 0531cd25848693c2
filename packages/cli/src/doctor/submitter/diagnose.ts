import {
  type ClusterId,
  type EvmAddress,
  PENDING_STATES,
  type SubmissionState,
} from "@quorate/core";
import type {
  ClusterConfig,
  Election,
  EndpointReport,
  SenderState,
  SubmissionStore,
} from "@quorate/ports";
import type { SchemaState } from "@quorate/store-postgres";
import { type ChainWorld, highestOf, lookAtChain, NO_KEY } from "../chain-look.ts";
import { type Diagnosis, diagnosisOf, mapped, type Probe, probe } from "../check.ts";
import {
  checkEtcd,
  checkKey,
  checkLeader,
  checkQueue,
  checkSchema,
  checkSender,
} from "./checks.ts";

/** The parts a submitter works with, each of which may be away. */
export interface DoctorWorld extends ChainWorld {
  readonly clusterId: ClusterId;
  readonly schemaName: string;
  /** Where the signing key lies, or who holds it; nothing is signed. */
  readonly address: () => Promise<EvmAddress>;
  readonly etcd: {
    readConfig(options: { readonly signal: AbortSignal }): Promise<Pick<ClusterConfig, "set">>;
  } & Pick<Election, "leader">;
  readonly schema: () => Promise<SchemaState>;
  readonly submissions: Pick<SubmissionStore, "senderState" | "counts" | "list" | "gaps">;
}

const GAPS_SHOWN_MAX = 10;

/** Looks at every part and changes nothing. Never rejects for a part that is away: that is a failed check. */
export async function diagnose(world: DoctorWorld): Promise<Diagnosis> {
  const [key, cluster, schema] = await Promise.all([
    probe(() => world.address()),
    probe((signal) => world.etcd.readConfig({ signal })),
    probe(() => world.schema()),
  ]);
  const [leader, chain] = await Promise.all([
    leaderOf(world, key, cluster),
    lookAtChain(world, key),
  ]);
  const database = await lookAtDatabase(world, key, schema, chain.reports);
  const checks = [
    checkKey(mapped(key, (address) => ({ address }))),
    checkEtcd(
      mapped(cluster, ({ set }) => ({
        epoch: set.epoch,
        threshold: set.threshold,
        trustees: set.trustees.length,
      })),
      world.clusterId,
    ),
    checkSchema(schema, world.schemaName),
    ...chain.checks,
    ...checkSender({ state: database.state, reports: chain.reports, gaps: database.gaps }),
    ...checkQueue({
      counts: database.counts,
      oldestPendingMs: database.oldestPendingMs,
      nowMs: world.clock.nowMs(),
    }),
    checkLeader(leader),
  ];
  return diagnosisOf(checks);
}

async function leaderOf(
  { etcd, chain }: DoctorWorld,
  key: Probe<EvmAddress>,
  cluster: Probe<unknown>,
): Promise<Probe<string | null>> {
  if (!cluster.ok) return { ok: false, problem: "etcd can't be asked" };
  if (!key.ok) return { ok: false, problem: NO_KEY };
  return probe((signal) => etcd.leader(`submitter/${chain.chainId}/${key.value}`, { signal }));
}

async function lookAtDatabase(
  { submissions, chain }: DoctorWorld,
  key: Probe<EvmAddress>,
  schema: Probe<SchemaState>,
  reports: readonly EndpointReport[],
): Promise<{
  readonly state: Probe<SenderState | null>;
  readonly counts: Probe<Readonly<Record<SubmissionState, number>>>;
  readonly oldestPendingMs: number | null;
  readonly gaps: readonly bigint[];
}> {
  const isUsable = schema.ok && schema.value.kind === "current";
  const away: Probe<never> = { ok: false, problem: "PostgreSQL is not ready" };
  if (!isUsable) return { state: away, counts: away, oldestPendingMs: null, gaps: [] };
  const [counts, oldest] = await Promise.all([
    probe((signal) => submissions.counts({ signal })),
    probe((signal) =>
      submissions.list({ states: PENDING_STATES, after: null, limit: 1 }, { signal }),
    ),
  ]);
  const oldestPendingMs = oldest.ok ? (oldest.value.submissions[0]?.queuedAtMs ?? null) : null;
  if (!key.ok) return { state: { ok: false, problem: NO_KEY }, counts, oldestPendingMs, gaps: [] };
  const sender = { chainId: chain.chainId, address: key.value };
  const state = await probe((signal) => submissions.senderState(sender, { signal }));
  const latest = highestOf(reports.map(({ countLatest }) => countLatest));
  if (!state.ok || state.value === null || latest === null)
    return { state, counts, oldestPendingMs, gaps: [] };
  const gaps = await probe((signal) =>
    submissions.gaps(sender, latest, GAPS_SHOWN_MAX, { signal }),
  );
  return { state, counts, oldestPendingMs, gaps: gaps.ok ? gaps.value : [] };
}
