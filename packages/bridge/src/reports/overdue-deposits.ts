import type { BridgeReport } from "@quorate/api/internal";

/** A deposit is overdue at this age, in ms. The Prometheus rules use the same age. */
const OVERDUE_MS = 3_600_000;

/**
 * The stages that are not judged by a deposit's age. Any depositor can cause `held` and `reverts`,
 * and the others have problems of their own. A stage that is not listed counts, so that a deposit
 * that is stuck for an unforeseen reason is reported too.
 */
const EXEMPT_STAGES = new Set(["held", "reverts", "payable", "skipped", "paused", "unapproved"]);

export interface Overdue {
  readonly unpaid: BridgeReport["unpaid"];
  readonly hasUnverified: boolean;
  /** When the observer first saw the oldest of them. */
  readonly since: string;
}

/** A bridge's deposits that have been open for too long. Null if there are none. */
export function overdueOf(report: BridgeReport, nowMs: number): Overdue | null {
  const isOld = (since: string): boolean => nowMs - Date.parse(since) >= OVERDUE_MS;
  // Waiting never helps a displaced deposit, so it counts at once.
  const unpaid = report.unpaid.filter(
    ({ stage, oldestSeenAt }) =>
      stage === "displaced" || (!EXEMPT_STAGES.has(stage) && isOld(oldestSeenAt)),
  );
  const { unverifiedSince = null } = report;
  const hasUnverified = unverifiedSince !== null && isOld(unverifiedSince);
  const times = unpaid.map(({ oldestSeenAt }) => oldestSeenAt);
  if (hasUnverified) times.push(unverifiedSince);
  const [since] = times.sort((a, b) => Date.parse(a) - Date.parse(b));
  return since === undefined ? null : { unpaid, hasUnverified, since };
}
