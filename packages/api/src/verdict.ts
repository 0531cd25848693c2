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

export interface Verdict {
  readonly tone: "good" | "warn" | "bad";
  readonly headline: string;
  /** An explanation of the verdict, in one or two sentences. */
  readonly detail: string;
  /** The problem that the verdict describes. */
  readonly problem?: Problem;
}

/**
 * Headlines by alert. An alert that is not listed gets a generic headline. Among problems of the
 * same severity, the one listed first here is shown.
 */
const HEADLINES: Readonly<Record<string, string>> = {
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
  TransactionAborted: "Working, but ids were aborted",
};

/** A displaced deposit shares the alert DepositsOverdue, but is a sign of theft. */
const isDisplacement = ({ diagnosis }: Problem): boolean => diagnosis === "deposit-displaced";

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
  const critical = problems.filter(({ severity }) => severity === "critical");
  const gravest = critical.length > 0 ? critical : problems;
  const named = Object.keys(HEADLINES).flatMap((name) =>
    gravest.filter(({ alert }) => alert === name),
  );
  const [worst] = [...gravest.filter(isDisplacement), ...named, ...gravest];
  if (worst === undefined) return calmVerdictOf(status, rows, nowMs);
  const tone = critical.length > 0 ? "bad" : "warn";
  const fallback =
    tone === "bad" ? "Not working" : `Working, with ${plural(problems.length, "warning")}`;
  const detail = (status && detailOf(worst.alert, status, rows, nowMs)) || sentence(worst.cause);
  const headline = headlineOf(worst, status, rows) ?? fallback;
  return { tone, headline, detail, problem: worst };
}

function headlineOf(
  problem: Problem,
  status: NodeStatus | null,
  rows: readonly BridgeRow[],
): string | undefined {
  if (isDisplacement(problem)) return "Theft suspected: a deposit is displaced";
  const { alert } = problem;
  if (alert === "GuardPaused") return headlineOfPause(rows);
  const isBanned = status?.trustees.some(
    ({ peerId, banned }) => banned && peerId === status.peerId,
  );
  return alert === "TrusteeBanned" && isBanned ? "This node is banned" : HEADLINES[alert];
}

/** Says how many of the bridges a pause affects. */
function headlineOfPause(rows: readonly BridgeRow[]): string | undefined {
  const paused = rows.filter(({ isPaused }) => isPaused === true).length;
  if (paused === 0) return HEADLINES["GuardPaused"];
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
