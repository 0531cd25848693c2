import type { SubmissionView, TransactionUpdate } from "@quorate/api";

export interface Ended {
  readonly atMs: number;
  readonly isAborted: boolean;
}

export interface Latency {
  readonly txId: string;
  readonly atMs: number;
  readonly ms: number;
}

export interface Bucket {
  readonly atMs: number;
  decided: number;
  aborted: number;
}

const BUCKETS = 20;
const DAY_MS = 86_400_000;
const STEPS_MS = [1, 2, 5, 15, 30, 60, 300, 900, 3_600, 21_600].map((seconds) => seconds * 1_000);

/** The opening time of each decided or aborted transaction, for plotting. */
export function endedOf(transactions: readonly TransactionUpdate[]): Ended[] {
  return transactions
    .filter(({ status }) => status !== "COLLECTING")
    .map(({ status, openedAt }) => ({
      atMs: Date.parse(openedAt ?? ""),
      isAborted: status === "ABORTED_BYZANTINE",
    }))
    .filter(({ atMs }) => Number.isFinite(atMs));
}

/**
 * Each transaction's time from the first vote for its value to the vote that reached the threshold,
 * by the voters' clocks.
 */
export function decisionLatencies(
  transactions: readonly TransactionUpdate[],
  charter: { readonly epoch: number; readonly threshold: number },
): Latency[] {
  return transactions.flatMap(({ txId, epoch, value, votes = [] }) => {
    const times = votes
      .filter((vote) => vote.value === value)
      .map(({ issuedAt }) => Date.parse(issuedAt))
      .sort((a, b) => a - b);
    const atMs = times[0] ?? Number.NaN;
    const ms = (times[charter.threshold - 1] ?? Number.NaN) - atMs;
    // Skip transactions of an earlier charter, whose threshold may have been different.
    return epoch === charter.epoch && ms >= 0 ? [{ txId, atMs, ms }] : [];
  });
}

/** Each submission's time from entering the submitter's queue to being final on the chain. */
export function chainLatencies(submissions: readonly SubmissionView[]): Latency[] {
  return submissions.flatMap(({ txId, queuedAt, finalizedAt }) => {
    const atMs = Date.parse(queuedAt);
    const ms = Date.parse(finalizedAt ?? "") - atMs;
    return ms >= 0 ? [{ txId, atMs, ms }] : [];
  });
}

/**
 * Builds a histogram of transactions over time. The buckets have a round width, such as 5 s or 1
 * min, and end at the newest transaction. `ended` must not be empty.
 */
export function bucketsOf(ended: readonly Ended[]): {
  readonly stepMs: number;
  readonly buckets: readonly Bucket[];
} {
  const times = ended.map(({ atMs }) => atMs);
  const lastMs = Math.max(...times);
  const leastMs = (lastMs - Math.min(...times)) / (BUCKETS - 1);
  const stepMs = STEPS_MS.find((ms) => ms >= leastMs) ?? Math.ceil(leastMs / DAY_MS) * DAY_MS;
  const first = Math.floor(lastMs / stepMs) - (BUCKETS - 1);
  const buckets = Array.from({ length: BUCKETS }, (_, i) => ({
    atMs: (first + i) * stepMs,
    decided: 0,
    aborted: 0,
  }));
  for (const { atMs, isAborted } of ended) {
    const bucket = buckets[Math.floor(atMs / stepMs) - first];
    if (bucket) bucket[isAborted ? "aborted" : "decided"]++;
  }
  return { stepMs, buckets };
}
