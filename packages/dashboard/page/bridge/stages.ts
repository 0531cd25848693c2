// Describes bridges, deposits and searches in plain words. Unknown stages are shown unchanged.

import type { Problem } from "@quorate/api";
import {
  type BridgeRow,
  guardianName,
  missingApproversOf,
  type TrackedDeposit,
} from "@quorate/api/internal";
import { clockTime, type Tone } from "../shared/format.ts";

export interface Standing {
  readonly label: string;
  readonly tone: Tone;
  /** A few words beside the label. */
  readonly note?: string;
}

interface Stage extends Standing {
  /**
   * The explanation in the deposit's timeline: what the deposit is waiting for, and what the user
   * can do.
   */
  readonly meaning: string;
}

const STAGES: Readonly<Record<string, Stage>> = {
  voting: {
    label: "Being recorded",
    tone: "busy",
    meaning: "The trustees vote on it, and then write it to the destination chain.",
  },
  payable: {
    label: "Waiting for a relay",
    tone: "busy",
    meaning: "It is ready to be paid. A relay sends the payment, and so can any funded account.",
  },
  held: {
    label: "Held",
    tone: "busy",
    meaning: "It exceeds the bridge's allowance, so it is paid only after the guard's delay.",
  },
  unapproved: {
    label: "Needs approvals",
    tone: "warn",
    meaning: "Its delay has passed. It is paid once enough guardians have approved it.",
  },
  paused: {
    label: "Paused",
    tone: "bad",
    meaning: "The bridge is paused. It pays nothing until its owner resumes it.",
  },
  reverts: {
    label: "Payment reverts",
    tone: "warn",
    meaning: "A simulation of its payment reverts. A relay pays it once that changes.",
  },
  skipped: {
    label: "Overtaken",
    tone: "warn",
    meaning:
      "It looks payable, but a later deposit was paid first. Either no relay pays it, or its recipient refuses a real payment.",
  },
  displaced: {
    label: "Displaced",
    tone: "bad",
    meaning: "Its id was spent on other content, which is a sign of theft. Tell the guard's owner.",
  },
  paid: { label: "Paid", tone: "good", meaning: "" },
  unchecked: {
    label: "Not checked yet",
    tone: "quiet",
    meaning: "It is older than this list, and the observer has not looked up its payment yet.",
  },
  untracked: {
    label: "Recorded",
    tone: "quiet",
    meaning: "Its consumer does not report whether it has acted on it.",
  },
};

/**
 * The guardians that have not approved a held deposit. Empty if it has enough approvals, or needs
 * none.
 */
export function missingFor({ approvals }: TrackedDeposit, row: BridgeRow | undefined): string[] {
  if (approvals === null || approvals.given >= approvals.required) return [];
  return approvals.missing.map((address) => guardianName(address, row?.guard));
}

/** A pause releases no hold, although the deposit's stage is then the pause. */
export const isHeldInPause = ({ stage, heldAt }: TrackedDeposit): boolean =>
  stage === "paused" && heldAt !== null;

export function stageOf(deposit: TrackedDeposit, row: BridgeRow | undefined): Stage {
  const stage = STAGES[deposit.stage] ?? { label: deposit.stage, tone: "quiet", meaning: "" };
  const missing = missingFor(deposit, row).join(", ");
  const isWaitingForApproval = deposit.stage === "held" || deposit.stage === "unapproved";
  if (isWaitingForApproval && missing !== "")
    return { ...stage, tone: "warn", note: `needs approval from ${missing}` };
  if (isHeldInPause(deposit)) return { ...stage, note: "still held" };
  if (deposit.stage === "held") return { ...stage, note: `until ${clockTime(deposit.heldUntil)}` };
  return deposit.stage === "payable" && row?.tracked?.isLate ? { ...stage, tone: "warn" } : stage;
}

/**
 * A bridge row's id. The consumer's address is only the fallback, because one consumer may have
 * several routes, one for each event.
 */
export const idOfRow = ({ tracked, consumer }: BridgeRow): string => tracked?.id ?? consumer;

/** A bridge's status label, chosen by its most severe known condition. */
export function standingOf(row: BridgeRow, problems: readonly Problem[]): Standing {
  const { tracked, guard, isPaused } = row;
  const isCritical = (name: string): boolean =>
    problems.some(({ alert, severity }) => alert === name && severity === "critical");
  const missing = missingApproversOf(guard).join(", ");
  if (isPaused === true) return { label: "Paused", tone: "bad" };
  if (guard?.statements.some(({ kind }) => kind === "refuted"))
    return { label: "Theft suspected", tone: "bad" };
  if (isCritical("QuorumLost")) return { label: "No quorum", tone: "bad" };
  if (isCritical("SubmissionsStuck") || isCritical("EtcdClusterUnhealthy"))
    return { label: "Not recording", tone: "bad" };
  if (tracked?.isOverdue) return { label: "Deposits overdue", tone: "warn" };
  if (tracked?.isReverting) return { label: "Payments revert", tone: "warn" };
  if (tracked?.isLate) return { label: "Payments late", tone: "warn" };
  if (missing !== "") return { label: "Needs approvals", tone: "warn", note: `from ${missing}` };
  if (guard?.funds?.assets.some(({ isLow }) => isLow)) return { label: "Low funds", tone: "warn" };
  if (tracked === undefined)
    return { label: isPaused === null ? "Unknown" : "Open", tone: "quiet" };
  const isOutdated = tracked.silentSince !== null || tracked.failingSince !== null;
  return isOutdated ? { label: "Unknown", tone: "warn" } : { label: "Working", tone: "good" };
}

/** The message for a search without results, which explains which fields were searched. */
export function describeSearch(term: string, bridges: readonly string[]): string {
  const where = `of ${bridges.join(", ")}`;
  const hash = /^(?:0x)?([0-9a-f]{64})(?::\d+)?$/i.exec(term)?.[1];
  if (hash !== undefined)
    return `Searched the source transactions and ids ${where}. A deposit is listed once its block is final. To ask the chains, run: quorate deposit 0x${hash}`;
  if (/^(0x)?[0-9a-f]{40}$/i.test(term))
    return `Searched the recipients ${where}. A sender's address is not searched: use the hash of its transaction.`;
  return "Enter a whole source transaction hash, recipient address or deposit id.";
}
