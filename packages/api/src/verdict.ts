// Computes the verdict on "is it working?" that heads `status` and the web page. The page bundles
// this file, so it imports no schema.

import {
  type BridgeRow,
  bridgeRowsOf,
  describeDoubt,
  describeStages,
  guardianName,
  missingApproversOf,
  unpaidOf,
} from "./bridge/bridge-words.ts";
import type { NodeStatus } from "./node-answers.ts";
import type { Problem } from "./problems.ts";
import { foremostOf, isDisplacement, worstFirst } from "./ranking/problem-ranks.ts";
import type { AlertName } from "./remedies.ts";

export interface Verdict {
  readonly tone: "good" | "warn" | "bad";
  readonly headline: string;
  /** An explanation of the verdict, in one or two sentences. */
  readonly detail: string;
  /** The problem that the verdict describes. */
  readonly problem?: Problem;
  /** The headlines of the other problems, worst first, and each only once. */
  readonly others?: readonly string[];
}

/** The subject of the problems that a node has heard from the submitter. */
export const THE_SUBMITTER = "the submitter";

/** Headlines by alert. `headlineOf` replaces some with one that names a trustee or a bridge. */
const HEADLINES: Readonly<Record<AlertName | "ObserverLagging", string>> = {
  PaymentRefuted: "Theft suspected: a payment has no matching deposit",
  UnexplainedRecord: "Theft suspected: the contract has a record without votes",
  OutcomeForged: "Theft suspected: the contract has a record for an aborted id",
  FinalityLost: "The chain has lost blocks that were final",
  DangerousGuardChange: "A guard's owner has announced a dangerous change",
  GuardPaused: "A bridge is paused",
  EtcdClusterUnhealthy: "etcd does not work",
  QuorumLost: "Quorum lost: nothing can be decided",
  StoreTampered: "Stored results contradict the contract",
  LogDiverged: "This node has diverged from the others",
  JournalStale: "This node's keys have signed more than its journals show",
  WatchBlind: "A theft could go unseen",
  TokenFileUnusable: "A process refuses every token",
  TrusteeBanned: "A trustee is banned",
  PostgreSQLDown: "PostgreSQL does not work",
  ChainEndpointDown: "A chain endpoint does not work",
  SubmitterLowBalance: "The account that pays for gas is out of funds",
  SubmissionsStuck: "Results do not reach the chain",
  DepositsOverdue: "Deposits are overdue",
  DepositsUnpaid: "Deposits look payable, but have not been paid",
  PaymentsReverting: "The payments of the newest deposits revert",
  ApprovalsMissing: "A held payment lacks approvals",
  DepositsUntracked: "It is unknown whether deposits are paid",
  GuardLowBalance: "A bridge is low on funds",
  TransactionAborted: "Ids were aborted",
  TransactionTimedOut: "Ids have timed out",
  AdapterMisconfigured: "An adapter may not protect its application",
  CertificateExpiring: "A TLS certificate must be renewed",
  ClockSkew: "The trustees' clocks differ",
  DiskNearlyFull: "A disk is nearly full",
  DocumentsUnavailable: "Some documents can't be stored or fetched",
  GuardChangeAnnounced: "A guard's owner has announced a change",
  LedgerDegraded: "New entries of the ledger are not certified or not anchored",
  NetworkPartitionSuspected: "This node reaches too few trustees",
  NodeBehind: "This node is catching up",
  NodeOverloaded: "This node is overloaded",
  ObserverLagging: "An observer lags, or its route differs",
  OutcomeFeedStalled: "The outcome feed is stalled or incomplete",
  ProcessUnhealthy: "A process has a fault",
  QuestionDisputed: "A question is disputed",
  QuestionExpired: "A question has expired without a result",
  QuestionOverruled: "A result differs from this trustee's value",
  QuestionRecordedTwice: "A question has two results",
  PreVotesFaulty: "A trustee's pre-votes are faulty",
  QuestionWaiting: "A question has waited long",
  QuorumAtRisk: "The quorum is at risk",
  RecordsUnjudged: "Records in the contract are not verified",
  SubmissionsQuarantined: "Results are quarantined",
  TrusteeAbsent: "A trustee has missed a vote",
  TrusteeDisagrees: "A trustee disagrees with the others",
  WatchCannotApprove: "A watch cannot approve payments",
  WatchDoesNotCount: "A watch is unhealthy",
};

const HEADLINE_OF: ReadonlyMap<string, string> = new Map(Object.entries(HEADLINES));

const FAILING_STAGES = new Set(["reverts", "displaced"]);

const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;
const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);

/** @param status null for a submitter, which knows only its problems */
export function verdictOf(
  status: NodeStatus | null,
  problems: readonly Problem[],
  nowMs: number,
): Verdict {
  const rows = status === null ? [] : bridgeRowsOf(status);
  const worst = foremostOf(problems);
  if (worst === undefined) return calmVerdictOf(status, rows, nowMs);
  const tone = problems.some(({ severity }) => severity === "critical") ? "bad" : "warn";
  const detail = (status && detailOf(worst.alert, status, rows, nowMs)) || sentence(worst.cause);
  const headline = headlineOf(worst, status, rows);
  const others = new Set(worstFirst(problems).map((one) => headlineOf(one, status, rows)));
  others.delete(headline);
  return { tone, headline, detail, problem: worst, others: [...others] };
}

function headlineOf(
  problem: Problem,
  status: NodeStatus | null,
  rows: readonly BridgeRow[],
): string {
  const { alert, severity } = problem;
  if (isDisplacement(problem)) return "Theft suspected: a deposit is displaced";
  const specific =
    alert === "GuardPaused" ? headlineOfPause(rows) : headlineOfSubject(problem, status);
  // A later release may report an alert that this one does not know.
  const unknown = severity === "critical" ? "Not working" : "A warning needs attention";
  return specific ?? HEADLINE_OF.get(alert) ?? unknown;
}

/** A headline that names the trustee or server, for the alerts that can concern any of them. */
function headlineOfSubject(problem: Problem, status: NodeStatus | null): string | undefined {
  const { alert, subject, severity } = problem;
  const trustee = status?.trustees.find(({ nodeId }) => nodeId === subject);
  if (alert === "TrusteeBanned") return `${subject ?? "This node"} is banned`;
  if (alert === "TrusteeDisagrees") return `${subject ?? "This trustee"} disagrees with the others`;
  if (trustee?.online === false) return `${subject} is offline`;
  if (alert === "TrusteeAbsent") return subject && `${subject} has missed a vote`;
  if (alert === "ClockSkew") return subject && `${subject} has a different time`;
  if (alert !== "ProcessUnhealthy") return undefined;
  const state = severity === "critical" ? "does not work" : "has a fault";
  if (status === null || subject === THE_SUBMITTER) return `The submitter ${state}`;
  return subject === undefined ? `${status.nodeId} ${state}` : undefined;
}

/** Says how many of the bridges a pause affects. */
function headlineOfPause(rows: readonly BridgeRow[]): string | undefined {
  const paused = rows.filter(({ isPaused }) => isPaused === true).length;
  if (paused === 0) return undefined;
  if (rows.length === 1) return "The bridge is paused";
  return `${paused} of ${rows.length} bridges ${paused === 1 ? "is" : "are"} paused`;
}

function calmVerdictOf(
  status: NodeStatus | null,
  rows: readonly BridgeRow[],
  nowMs: number,
): Verdict {
  const [gap] = rows.flatMap((row) => describeGap(row, nowMs) ?? []);
  const headline =
    gap === undefined
      ? "Everything is working"
      : "Working, but this node cannot tell whether all deposits are paid";
  if (status === null) return { tone: "good", headline, detail: "No problems are known." };
  const tracked = rows.flatMap((row) => row.tracked ?? []);
  const unpaid = unpaidOf(tracked, nowMs);
  const isCurrent = tracked.every((one) => one.failingSince === null && one.silentSince === null);
  const context = [...(gap === undefined ? [] : [gap]), describeTrustees(status)].join(" ");
  if (tracked.length === 0 || !isCurrent) return { tone: "good", headline, detail: context };
  if (unpaid === null) {
    const detail = gap === undefined ? `No deposit is waiting. ${context}` : context;
    return { tone: "good", headline, detail };
  }
  const stages = tracked.flatMap((one) => one.unpaid);
  const detail = `${plural(unpaid.count, "deposit")} not paid yet: ${describeStages({ unpaid: stages })}. ${context}`;
  // Any depositor can make its own payment fail, so failing payments leave the tone "good".
  const failing = unpaidOf(
    [{ unpaid: stages.filter(({ stage }) => FAILING_STAGES.has(stage)) }],
    nowMs,
  );
  if (failing === null) return { tone: "good", headline, detail };
  return {
    tone: "good",
    headline: `Working, but ${plural(failing.count, "deposit")} cannot be paid`,
    detail,
  };
}

/**
 * Why a bridge may have unpaid deposits that this node does not count. A failing check is left out,
 * because it is often brief, and becomes a problem if it lasts.
 */
function describeGap({ name, tracked }: BridgeRow, nowMs: number): string | null {
  const doubt =
    tracked === undefined
      ? "no observer reports its deposits to this node"
      : describeDoubt({ ...tracked, failingSince: null }, nowMs);
  return doubt && `Bridge "${name}": ${doubt}.`;
}

/** The verdict's detail for an alert. Empty if the problem's own cause should be shown instead. */
function detailOf(
  alert: string,
  status: NodeStatus,
  rows: readonly BridgeRow[],
  nowMs: number,
): string {
  const about = (describe: (row: BridgeRow) => string | null): string =>
    rows.flatMap((row) => describe(row) ?? []).join(" ");
  if (alert === "GuardPaused") return about(describePause);
  if (alert === "DepositsUnpaid")
    return about(({ name, tracked }) => {
      const payable = tracked?.isLate
        ? tracked.unpaid.filter(({ stage }) => stage === "payable" || stage === "skipped")
        : [];
      const unpaid = unpaidOf([{ unpaid: payable }], nowMs);
      if (unpaid === null) return null;
      return `Bridge "${name}" has ${plural(unpaid.count, "deposit")} waiting for a relay, the oldest for ${unpaid.oldest}.`;
    });
  if (alert === "ApprovalsMissing")
    return about(({ name, guard }) => {
      const missing = missingApproversOf(guard).join(", ");
      return missing === ""
        ? null
        : `A large payment on bridge "${name}" is waiting for approval from ${missing}.`;
    });
  const able = status.trustees.filter(({ online, banned }) => online && !banned).length;
  const isShort = able < Math.max(status.threshold, status.log?.needed ?? 0);
  return alert === "QuorumLost" && isShort ? describeTrustees(status) : "";
}

function describePause({ name, guard, isPaused }: BridgeRow): string | null {
  if (isPaused !== true) return null;
  const [by, another] = new Set(guard?.watches.flatMap(({ report }) => report?.pausedBy ?? []));
  const who = by === undefined || another !== undefined ? "" : ` by ${guardianName(by, guard)}`;
  return `Bridge "${name}" was paused${who}, and pays nothing until its owner resumes it.`;
}

/** Summarises the trustees, as in "3 of 4 trustees are online, and 3 are needed. Offline: dora." */
export function describeTrustees({ trustees, threshold, log }: NodeStatus): string {
  const namesOf = (label: string, some: NodeStatus["trustees"]): string[] =>
    some.length === 0 ? [] : [`${label}: ${some.map(({ nodeId }) => nodeId).join(", ")}.`];
  const banned = trustees.filter((one) => one.banned);
  const offline = trustees.filter((one) => !one.online && !one.banned);
  const able = trustees.length - banned.length - offline.length;
  const needed = Math.max(threshold, log?.needed ?? 0);
  return [
    `${able} of ${trustees.length} trustees are online, and ${needed} are needed.`,
    ...namesOf("Offline", offline),
    ...namesOf("Banned", banned),
  ].join(" ");
}
