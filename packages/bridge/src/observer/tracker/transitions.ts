// Pure rules for how a tracked deposit changes, and when it is checked next.

import type { Hex } from "@quorate/core/ports";
import type { ObservedLog } from "../../chain/consumer/ids.ts";
import { loggedTransferOf } from "../../chain/source/logged-transfer.ts";
import type { DepositFinding } from "../../deposits/standing/deposit-checker.ts";
import type { StoredEvent } from "../state.ts";
import type { Deposit, Payment, Stage } from "./deposit-book.ts";
import { TRACKER_LIMITS } from "./limits.ts";

/**
 * Creates a tracked deposit from a source event.
 * @param isNew true if the voter has just read the event's log
 */
export function depositOfEvent(event: StoredEvent, isNew: boolean, nowMs: number): Deposit {
  const isOld = !isNew && !event.isOpen;
  return {
    key: event.key,
    logHash: event.hash,
    transactionHash: event.transactionHash,
    block: event.block,
    attempt: event.attempt,
    seenMs: Math.min(event.seenMs, nowMs),
    stage: isOld ? "unchecked" : "voting",
    stageSinceMs: nowMs,
    dueMs: isOld ? null : nowMs,
    log: null,
    to: null,
    amount: null,
    asset: null,
    detail: {},
    recordedMs: null,
    heldMs: null,
    paidMs: null,
    paidIn: null,
  };
}

/**
 * Adds the source's event log to a deposit. A recipient and amount from the guard's event are kept,
 * because only the guard's code decides what is paid.
 */
export function withLog(deposit: Deposit, log: ObservedLog, signature: string): Deposit {
  const transfer = deposit.asset === null ? loggedTransferOf(signature, log) : null;
  if (transfer === null) return { ...deposit, log };
  return { ...deposit, log, to: transfer.to as Hex, amount: transfer.amount };
}

/**
 * Applies a guard's event to a deposit, and makes an unpaid one due. A reorg may undo the event, so
 * the stage changes only after the guard's state is read.
 */
export function withPayment(deposit: Deposit, payment: Payment, nowMs: number): Deposit {
  const { logHash, asset, to, amount, paidIn } = payment;
  const isClosed = deposit.stage === "paid" || deposit.stage === "unchecked";
  const dueMs = isClosed ? deposit.dueMs : nowMs;
  if (logHash !== deposit.logHash) return { ...deposit, dueMs };
  return { ...deposit, dueMs, asset, to, amount, paidIn: paidIn ?? deposit.paidIn };
}

/**
 * Marks an old deposit as paid, based on the guard's history. Only a recent deposit is checked
 * again for a reorg.
 */
export function withOldPayment(deposit: Deposit, payment: Payment, nowMs: number): Deposit {
  const isRecent = nowMs - deposit.seenMs < 24 * TRACKER_LIMITS.paidRecheckMs;
  const dueMs = isRecent ? nowMs + TRACKER_LIMITS.paidRecheckMs : null;
  return { ...withPayment(deposit, payment, nowMs), stage: "paid", stageSinceMs: nowMs, dueMs };
}

/** A skipped deposit is still payable, so the time that it has waited for a relay keeps counting. */
const isPayable = (stage: Stage): boolean => stage === "payable" || stage === "skipped";

/** @param pauseMsMax the longest time until the next check of an unpaid deposit */
export function withFinding(
  deposit: Deposit,
  { stage, attempt = deposit.attempt, ...detail }: DepositFinding,
  nowMs: number,
  pauseMsMax: number,
): Deposit {
  const { checkMs, paidRecheckMs } = TRACKER_LIMITS;
  const wasUnchecked = deposit.stage === "unchecked";
  const isUnchanged = stage === deposit.stage || (isPayable(stage) && isPayable(deposit.stage));
  const stageSinceMs = isUnchanged ? Math.min(deposit.stageSinceMs, nowMs) : nowMs;
  // An old deposit was held or paid at an unknown time, so don't record the current time.
  const noticedMs = wasUnchecked ? null : nowMs;
  const changed: Deposit = {
    ...deposit,
    stage,
    stageSinceMs,
    attempt,
    detail,
    seenMs: Math.min(deposit.seenMs, nowMs),
    recordedMs:
      stage === "voting"
        ? null
        : (deposit.recordedMs ?? (deposit.stage === "voting" ? nowMs : null)),
    heldMs: deposit.heldMs ?? (detail.untilMs === undefined ? null : noticedMs),
  };
  if (stage === "paid" || stage === "untracked") {
    const paidMs = stage === "paid" && stage !== deposit.stage ? noticedMs : deposit.paidMs;
    const isOld = wasUnchecked && nowMs - deposit.seenMs >= 24 * paidRecheckMs;
    if (isOld || stage === deposit.stage) return { ...changed, paidMs, dueMs: null, log: null };
    return { ...changed, paidMs, dueMs: nowMs + paidRecheckMs };
  }
  const pauseMs = Math.min(Math.max((nowMs - stageSinceMs) / 4, checkMs.min), pauseMsMax);
  const holdEndsMs = (detail.untilMs ?? 0) > nowMs ? (detail.untilMs ?? 0) : Infinity;
  const dueMs = Math.ceil(Math.min(nowMs + pauseMs, holdEndsMs));
  return { ...changed, dueMs, paidMs: null, paidIn: null };
}

/**
 * Whether a deposit has been payable for a long time, and a later one has been submitted. That does
 * not show that a relay runs, because anyone can submit a deposit.
 */
export function isOvertaken(deposit: Deposit, presentedSeenMs: number, nowMs: number): boolean {
  if (deposit.stage === "skipped") return true;
  const isLate = nowMs - deposit.stageSinceMs >= TRACKER_LIMITS.overtakenAfterMs;
  return deposit.stage === "payable" && isLate && presentedSeenMs > deposit.stageSinceMs;
}
