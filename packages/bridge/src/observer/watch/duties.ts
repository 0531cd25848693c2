import type { Problems } from "@quorate/core/runtime";
import type { StallMonitor } from "@quorate/evm";
import { WATCH_LIMITS } from "../limits.ts";
import type { ChainFollower, WatchedChain } from "./chain-follower.ts";
import type { Duty } from "./watch-state.ts";

/** The components that read one chain. */
export interface ChainReaders extends WatchedChain {
  readonly follower: ChainFollower;
  readonly stalls: StallMonitor;
}

/**
 * How stale the last read of the guard's state was. `ms` is the age that the block had when it was
 * read.
 */
export interface LookAge {
  readonly ms: number;
  /** True if some endpoint had been reporting a later block for at least a minute. */
  readonly isPassed: boolean;
}

const { lapseMs, behindMsMax } = WATCH_LIMITS;

export const problemOf = (problems: Problems, name: string): string | undefined =>
  problems.checks().find((check) => check.name === name && !check.ok)?.detail;

/**
 * How long a stall may last before it raises a critical alert. There is no limit if the only
 * evidence is one endpoint that contradicts a quorum.
 */
const blindAfterStallMs = (stalls: StallMonitor): number =>
  stalls.isDisputed ? Infinity : lapseMs;

/**
 * The watch's health conditions for one chain: a quorum of endpoints must answer and be up to date,
 * and the scan must keep up with them.
 */
export function dutiesOnChain(
  chain: "source" | "destination",
  { problems, follower, stalls }: ChainReaders,
): readonly Duty[] {
  const reading = problemOf(problems, "reading");
  return [
    {
      reason: chain,
      detail: `no quorum of the ${chain}'s endpoints answers: ${reading ?? "they are slow"}`,
      lateMs: follower.silentMs,
      blindAfterMs: lapseMs,
    },
    {
      reason: chain,
      detail: problemOf(problems, "heads") ?? "",
      lateMs: stalls.isCurrent ? 0 : lapseMs,
      blindAfterMs: blindAfterStallMs(stalls),
    },
    {
      reason: "behind",
      detail: `it has not read all blocks of the ${chain}${reading === undefined ? "" : `: ${reading}`}`,
      lateMs: 1_000 * follower.lagSeconds,
      isLapsed: !follower.hasCaughtUp,
      // Lagging on the source can't hide a theft: a forged payment is still detected by its
      // receipt, or by the verification timeout.
      blindAfterMs: chain === "source" ? Infinity : behindMsMax,
    },
  ];
}

/**
 * The watch's health conditions for the guard's events: their receipts must be read promptly, so
 * that each payment and hold gets checked.
 */
export function dutiesOnEvents({ problems, follower, clock }: ChainReaders): readonly Duty[] {
  const behind = { reason: "behind", blindAfterMs: behindMsMax } as const;
  return [
    {
      ...behind,
      detail: `events of the guard await their receipts: ${problemOf(problems, "receipts") ?? "there is a backlog"}`,
      lateMs: clock.nowMs() - (follower.oldestLeadMs ?? Infinity),
    },
    {
      ...behind,
      detail: `the guard's ${problemOf(problems, "audit") ?? "blocks await their audit"}`,
      lateMs: follower.hiddenMs,
    },
  ];
}

/**
 * The health condition that the guard's state is read at a recent block. It catches endpoints that
 * advance too slowly but never stall. It uses the block of the actual read, because behind a load
 * balancer the stall monitor may reach a different node.
 */
export function dutyToBeCurrent(
  { ms: ageMs, isPassed }: LookAge,
  isQuiet: boolean,
  stalls: StallMonitor,
): Duty {
  const usualMsMax = isQuiet ? Infinity : WATCH_LIMITS.newestAgeMsMax;
  const isBehind = isPassed || stalls.isQuorumStalled;
  const isOld = ageMs >= (isBehind ? lapseMs : usualMsMax);
  const advice = isBehind
    ? "An endpoint has reported later blocks"
    : "If the chain makes no empty blocks, send it a transaction every minute. Setting watch.quiet disables this check instead, but hides a stall of all endpoints";
  return {
    reason: "destination",
    detail: `the newest block of a quorum of watch.rpcUrls is ${Math.round(ageMs / 1_000)} s old. ${advice}`,
    lateMs: isOld ? ageMs : 0,
    blindAfterMs: blindAfterStallMs(stalls),
  };
}
