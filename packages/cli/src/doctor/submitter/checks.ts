import { PENDING_STATES, type SubmissionState } from "@quorate/core";
import type { EndpointReport, SenderState } from "@quorate/ports";
import type { SchemaState } from "@quorate/store-postgres";
import { highestOf } from "../chain-look.ts";
import { check, type DoctorCheck, notChecked, type Probe } from "../check.ts";
import { differencesOf } from "../../commands/submitter-differences.ts";

// Thresholds are for a person's attention only: nothing is decided by them.
/** Longer than finality takes on any chain in use. */
const PENDING_AGE_WARN_MS = 45 * 60_000;

export function checkKey(key: Probe<{ readonly address: string }>): DoctorCheck {
  return key.ok
    ? check("key", "ok", `signs as ${key.value.address}`)
    : check("key", "fail", key.problem, "see the submitter's keyFile or signer settings");
}

export function checkEtcd(
  cluster: Probe<{ readonly epoch: number; readonly threshold: number; readonly trustees: number }>,
  clusterId: string,
): DoctorCheck {
  if (cluster.ok) {
    const { epoch, threshold, trustees } = cluster.value;
    const detail = `cluster ${clusterId}, epoch ${epoch}, ${threshold} of ${trustees}`;
    return check("etcd", "ok", detail);
  }
  return check(
    "etcd",
    "fail",
    cluster.problem,
    "see etcd.hosts and clusterId; a new cluster is written by: quorate cluster init",
  );
}

export function checkLeader(leader: Probe<string | null>): DoctorCheck {
  if (!leader.ok) return notChecked("leader", leader.problem);
  if (leader.value !== null) return check("leader", "ok", `${leader.value} leads`);
  return check(
    "leader",
    "warn",
    "nobody leads, so nothing is sent",
    "start a submitter: quorate submitter --config FILE",
  );
}

export function checkSchema(schema: Probe<SchemaState>, name: string): DoctorCheck {
  if (!schema.ok) return check("postgres", "fail", schema.problem, "see postgres.url");
  const state = schema.value;
  if (state.kind === "other")
    return check("postgres", "fail", state.problem, "see postgres.schema and quorate --version");
  if (state.kind === "missing")
    return check(
      "postgres",
      "fail",
      `schema ${name} was not created yet`,
      state.mayCreate
        ? "a submitter that starts creates it"
        : `this user may not: a database administrator runs CREATE SCHEMA ${name} AUTHORIZATION the user of postgres.url, or gives it the schema`,
    );
  return check("postgres", "ok", `schema ${name} is up to date`);
}

/** Nonces of the database against those of the chain, and whether the sender may take more. */
export function checkSender(facts: {
  readonly state: Probe<SenderState | null>;
  readonly reports: readonly EndpointReport[];
  readonly gaps: readonly bigint[];
}): readonly DoctorCheck[] {
  const { state, reports, gaps } = facts;
  if (!state.ok) return ["nonces", "frozen"].map((name) => notChecked(name, state.problem));
  const latest = highestOf(reports.map(({ countLatest }) => countLatest));
  const pending = highestOf(reports.flatMap((r) => [r.countPending, r.countLatest]));
  if (state.value === null)
    return [
      check(
        "nonces",
        "ok",
        `no submitter has led with this account yet; it would begin at nonce ${pending ?? "unknown"}`,
      ),
      check("frozen", "ok", "no"),
    ];
  const { nextNonce, frozen } = state.value;
  return [
    checkNonces({ nextNonce, latest, pending, gaps }),
    frozen === null
      ? check("frozen", "ok", "no")
      : check(
          "frozen",
          "fail",
          `since ${new Date(frozen.sinceMs).toISOString()}: ${frozen.reason}`,
          "look into the reason, then: quorate submissions unfreeze --reason TEXT (it shows what differs first)",
        ),
  ];
}

function checkNonces(facts: {
  readonly nextNonce: bigint;
  readonly latest: bigint | null;
  readonly pending: bigint | null;
  readonly gaps: readonly bigint[];
}): DoctorCheck {
  const { nextNonce, latest, pending, gaps } = facts;
  if (latest === null || pending === null)
    return notChecked("nonces", "no endpoint tells the account's nonce");
  const detail = `next ${nextNonce}, on the chain ${latest}, with the pools ${pending}`;
  // Quarantined ones have a check of their own.
  const [difference] = differencesOf({
    ...facts,
    gaps: [],
    latestNonce: latest,
    pendingNonce: pending,
    finalizedBlock: 0n,
    quarantined: 0,
  });
  if (difference !== undefined)
    return check(
      "nonces",
      "fail",
      `${detail}: ${difference}`,
      "let one database only use this key; after a restore a submitter imports what the chain holds",
    );
  if (gaps.length > 0)
    return check(
      "nonces",
      "warn",
      `${detail}; nothing is signed for ${gaps.join(", ")}`,
      "a leading submitter fills gaps with empty transactions; see its log if this stays",
    );
  if (nextNonce > pending)
    return check(
      "nonces",
      "warn",
      `${detail}: ${nextNonce - pending} signed transactions are in no pool`,
      "a leading submitter sends the same bytes again within a few blocks; see its log if this stays",
    );
  return check("nonces", "ok", detail);
}

export function checkQueue(facts: {
  readonly counts: Probe<Readonly<Record<SubmissionState, number>>>;
  /** Since when the oldest one that is not final waits; null when none does. */
  readonly oldestPendingMs: number | null;
  readonly nowMs: number;
}): readonly DoctorCheck[] {
  const { counts, oldestPendingMs, nowMs } = facts;
  if (!counts.ok) return [notChecked("queue", counts.problem)];
  const { QUARANTINED } = counts.value;
  const ageMs = oldestPendingMs === null ? null : Math.max(0, nowMs - oldestPendingMs);
  const age = ageMs === null ? "" : `, the oldest ${Math.round(ageMs / 1_000)} s old`;
  const each = PENDING_STATES.map((state) => `${counts.value[state]} ${state.toLowerCase()}`);
  const detail = `${each.join(", ")}${age}`;
  const isOld = ageMs !== null && ageMs > PENDING_AGE_WARN_MS;
  return [
    isOld
      ? check(
          "queue",
          "warn",
          detail,
          `see: quorate submissions list --state ${PENDING_STATES.join(",")}`,
        )
      : check("queue", "ok", detail),
    QUARANTINED === 0
      ? check("quarantine", "ok", "empty")
      : check(
          "quarantine",
          "warn",
          `${QUARANTINED} submissions wait for a person`,
          "see: quorate submissions list --state QUARANTINED; then: quorate submissions retry TX --reason TEXT",
        ),
  ];
}
