import { type AuditLog, type Clock, CompactedError, type TallyStore } from "@quorate/core/ports";
import {
  describeRollback,
  judgeContinuity,
  recordedRollbackChecks,
} from "@quorate/etcd-mode/submitter";
import { type DoctorCheck, type Probe, probe, verdicts } from "../check.ts";

/**
 * How long, in ms, to watch etcd for changes after the projector's position. A healthy etcd
 * delivers them within this time.
 */
const PENDING_WAIT_MS = 1_500;
/**
 * How long, in ms, the projector gets to process a pending change. A healthy one needs far less.
 */
const ADVANCE_WAIT_MS = 5_000;
const POLL_MS = 200;
const SEE_ROLLBACK = "see docs/operate/recovery.md#etcd-went-back";

/**
 * Checks that the projector keeps copying etcd's changes into PostgreSQL: finds a change after the
 * projector's position, and waits for the position to reach it.
 * @param leader the leading submitter, since only the leader runs the projector
 */
export async function checkProjector(
  tally: TallyStore,
  audit: AuditLog,
  clock: Clock,
  leader: Probe<string | null>,
): Promise<DoctorCheck> {
  const { ok, warn, fail, skip } = verdicts("projector");
  const verdict = await probe(async (signal) => {
    const judged = await judgeContinuity({ audit, store: tally }, { signal });
    const { discontinuity, rollback } = judged;
    let { position } = judged;
    if (discontinuity?.kind === "rolled back")
      return warn(
        `etcd went back to an older copy of its data since history was copied: ${discontinuity.evidence}`,
        `start a submitter, which records the gap and copies etcd's history again; ${SEE_ROLLBACK}`,
      );
    if (discontinuity !== null)
      return warn(
        "the history in PostgreSQL was copied from a different etcd cluster, or etcd was restored",
        "at its next start, the submitter begins a new history lineage for this etcd; see docs/operate/recovery.md#restore-etcd-or-postgresql",
      );
    const pending = await firstAfter(tally, position ?? 0n, signal).catch(
      async (error: unknown) => {
        // etcd is compacted behind the projector, so this is harmless if the projector has moved on.
        const moved = await audit.position({ signal });
        if (!(error instanceof CompactedError) || moved === position) throw error;
        return moved;
      },
    );
    const isBehind = (): boolean => pending !== null && (position ?? 0n) < pending;
    const until = clock.monotonicMs() + ADVANCE_WAIT_MS;
    while (isBehind() && clock.monotonicMs() < until) {
      await clock.sleep(POLL_MS, { signal });
      position = await audit.position({ signal });
    }
    if (!isBehind()) {
      const current =
        position === null
          ? "nothing to copy from etcd yet"
          : `history is at revision ${position}, up to date with etcd`;
      if (rollback === null) return ok(current);
      const detail = `${current}. Earlier, ${describeRollback(rollback)}`;
      if (recordedRollbackChecks(rollback, clock.nowMs()).length === 0) return ok(detail);
      return warn(detail, `cast lost votes again, with the same values; ${SEE_ROLLBACK}`);
    }
    if (!leader.ok) return skip(leader.problem);
    const detail = `history is stalled at revision ${position ?? 0n}; etcd has changes from ${pending} on`;
    if (leader.value !== null)
      return fail(
        detail,
        `${leader.value} is the leader, but does not copy etcd's changes to PostgreSQL: check its log and PostgreSQL's`,
      );
    if (position === null)
      return warn(
        "no submitter has copied anything from etcd to PostgreSQL yet",
        "start a submitter",
      );
    return fail(
      `${detail}, and no submitter leads`,
      "start a submitter, and check its log. While history is stalled nothing is lost, but etcd is not purged",
    );
  });
  if (verdict.ok) return verdict.value;
  return fail(
    `history can't be compared with etcd: ${verdict.problem}`,
    verdict.remedy ??
      "see the submitter's log and docs/operate/recovery.md#restore-etcd-or-postgresql",
  );
}

/**
 * The first etcd revision after `after` that the projector must copy. Null if none arrives in time.
 */
async function firstAfter(
  tally: TallyStore,
  after: bigint,
  signal: AbortSignal,
): Promise<bigint | null> {
  const enough = new AbortController();
  let first: bigint | null = null;
  await tally.watch(
    after,
    ({ revision, changes }) => {
      // Presence and leadership are not part of the history. Skip them, so that a submitter's exit
      // does not look like projector lag.
      if (changes.every(({ kind }) => kind === "presence")) return;
      first ??= revision;
      enough.abort();
    },
    { signal: AbortSignal.any([signal, enough.signal, AbortSignal.timeout(PENDING_WAIT_MS)]) },
  );
  return first;
}
