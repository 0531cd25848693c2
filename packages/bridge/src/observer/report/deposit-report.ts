// Converts a route's deposits to the form that its node's API shows.

import { createHash } from "node:crypto";
import type { BridgeReport, DepositQuery, TrackedDeposit } from "@quorate/api/internal";
import type { Hex } from "@quorate/core/ports";
import type { RouteSettings } from "@quorate/platform/settings";
import type { AssetUnit } from "../../chain/guard/assets.ts";
import { formatAmount, withWholeAmounts } from "../../deposits/rules/amount.ts";
import { routeOf } from "../../deposits/rules/route.ts";
import {
  type Deposit,
  type DepositBook,
  type Selection,
  UNPAID_STAGES,
} from "../tracker/deposit-book.ts";
import type { TrackerRunner } from "../tracker/tracker-runner.ts";
import { plainMessage } from "./plain-text.ts";

const NO_UNIT: AssetUnit = { decimals: null, symbol: null };
/**
 * The end of the year 9999. A hold's end time comes from an endpoint, so it is capped to stay a
 * valid date.
 */
const TIME_MS_MAX = 253_402_300_799_000;

const isoOf = (ms: number): string => new Date(Math.min(ms, TIME_MS_MAX)).toISOString();
const isoOrNull = (ms: number | null | undefined): string | null =>
  ms === null || ms === undefined ? null : isoOf(ms);

export function bridgeIdOf({ settings }: RouteSettings): string {
  const terms = JSON.stringify([routeOf(settings), settings.source.event]);
  return createHash("sha256").update(terms).digest("hex").slice(0, 16);
}

/** Why a deposit's payment reverts, with amounts in whole tokens if the paid asset is known. */
function reasonOf({ asset, detail }: Deposit, book: DepositBook): string | null {
  if (detail.reason === undefined) return null;
  const assets = book.note("assets") ?? [];
  const [unit = null, another] = assets.filter((one) => asset === null || one.asset === asset);
  return plainMessage(withWholeAmounts(detail.reason, another === undefined ? unit : null), 300);
}

function revertingOf(book: DepositBook): BridgeReport["reverting"] {
  const deposit = book.revertingRun();
  return deposit && { since: isoOf(deposit.stageSinceMs), reason: reasonOf(deposit, book) };
}

export function bridgeReportOf({
  route,
  book,
  failure,
  unverifiedSinceMs,
}: TrackerRunner): BridgeReport {
  const unpaid = UNPAID_STAGES.flatMap((stage) => {
    const oldestMs = book?.oldestSeenMs(stage) ?? null;
    if (book === null || oldestMs === null) return [];
    return { stage, count: book.count(stage), oldestSeenAt: isoOf(oldestMs) };
  });
  return {
    ...routeOf(route.settings),
    id: bridgeIdOf(route),
    name: route.name,
    paid: book?.count("paid") ?? 0,
    unchecked: book?.count("unchecked") ?? 0,
    untracked: book?.count("untracked") ?? 0,
    unpaid,
    payableSince: isoOrNull(book?.payableSinceMs()),
    unverifiedSince: isoOrNull(unverifiedSinceMs),
    reverting: book && revertingOf(book),
    failingSince: isoOrNull(failure?.sinceMs),
    failure: failure && plainMessage(failure.cause, 500),
  };
}

/**
 * @returns up to one deposit more than the limit, so that the node can tell whether another page
 * follows
 */
export function answerQuery(
  book: DepositBook,
  bridge: string,
  query: DepositQuery,
): TrackedDeposit[] {
  const subject = subjectOf(query.search ?? "");
  if (subject === null) return [];
  const [seenMs, key] = query.after?.split(":") ?? [];
  const before = key === undefined ? null : { seenMs: Number(seenMs), key: key as Hex };
  const isUnpaid = query.only === "unpaid";
  const assets = book.note("assets") ?? [];
  // A deposit's event log does not name the asset to pay, so the asset is known only if the guard
  // has exactly one.
  const [sole, another] = assets;
  const logUnit = sole && another === undefined ? { ...sole, decimals: sole.logDecimals } : NO_UNIT;
  return book.find({ ...subject, before, isUnpaid, limit: query.limit + 1 }).map((deposit) => {
    const { amount, asset, detail } = deposit;
    const unit = asset === null ? logUnit : assets.find((one) => one.asset === asset);
    return {
      bridge,
      key: deposit.key,
      attempt: deposit.attempt,
      transactionHash: deposit.transactionHash,
      block: deposit.block,
      to: deposit.to,
      amount:
        amount === null
          ? null
          : { units: String(amount), text: formatAmount(amount, unit ?? NO_UNIT) },
      stage: deposit.stage,
      reason: reasonOf(deposit, book),
      heldUntil: isoOrNull(detail.untilMs),
      approvals: detail.approvals ?? null,
      seenAt: isoOf(deposit.seenMs),
      recordedAt: isoOrNull(deposit.recordedMs),
      heldAt: isoOrNull(deposit.heldMs),
      paidAt: isoOrNull(deposit.paidMs),
      paidIn: deposit.stage === "paid" ? deposit.paidIn : null,
    };
  });
}

/**
 * Parses a search text. It accepts any letter case, a missing `0x`, and an id's attempt suffix.
 * Null if the text is not a hash or an address.
 */
function subjectOf(search: string): Pick<Selection, "by" | "value"> | null {
  const text = search.trim().toLowerCase();
  if (text === "") return { by: "all", value: null };
  const hash = /^(?:0x)?([0-9a-f]{64})(?::\d+)?$/.exec(text)?.[1];
  if (hash !== undefined) return { by: "hash", value: `0x${hash}` };
  const address = /^(?:0x)?([0-9a-f]{40})$/.exec(text)?.[1];
  return address === undefined ? null : { by: "recipient", value: `0x${address}` };
}
