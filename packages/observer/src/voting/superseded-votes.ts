import { ApiError, type NodeClient, type NodeStatus } from "@quorate/api";
import { attemptIdOf, FIRST_ATTEMPT } from "@quorate/chain-evm";
import { backoffMs } from "@quorate/core";
import type { Clock, Hex } from "@quorate/ports";
import { OBSERVER_LIMITS } from "../limits.ts";
import type { ObserverState, SupersededEvent } from "../state.ts";
import { readStanding } from "./standing.ts";

export interface SupersededVotesDependencies {
  readonly node: NodeClient;
  readonly state: ObserverState;
  readonly clock: Clock;
}

/**
 * Withholds votes on a transaction that release 0.2.0 misread, while observers of that release may
 * still vote for the wrong hash. If they reached the threshold, voting for the correct hash would
 * get this trustee banned. They retry an aborted vote within a known time, so an attempt that gets
 * no vote for that long shows that they have upgraded.
 */
export class SupersededVotes {
  readonly #deps: SupersededVotesDependencies;
  /**
   * For each source event: its first attempt without any votes, and when that was first seen, by
   * the monotonic clock.
   */
  readonly #unopened = new Map<Hex, { readonly attempt: number; readonly sinceMs: number }>();

  constructor(dependencies: SupersededVotesDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Why this trustee must not vote on the transaction yet, or null if it may.
   * @throws ApiError if the node is unreachable
   */
  async holdOn(
    transactionHash: Hex,
    status: NodeStatus,
    signal: AbortSignal,
  ): Promise<string | null> {
    let hold: string | null = null;
    // Look up every key, even after one has blocked the vote, so that their waiting periods run
    // concurrently.
    for (const event of this.#deps.state.supersededOf(transactionHash)) {
      const own = await this.#holdBy(event, status, signal).catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.code === "UNREACHABLE") throw error;
        return error.message;
      });
      hold ??= own;
    }
    return hold;
  }

  async #holdBy(
    { key, hash }: SupersededEvent,
    { nodeId, rules }: NodeStatus,
    signal: AbortSignal,
  ): Promise<string | null> {
    for (let attempt = FIRST_ATTEMPT; ; attempt++) {
      const txId = attemptIdOf(key, attempt);
      const standing = await readStanding(this.#deps.node, nodeId, txId, signal);
      if (standing.kind === "aborted") {
        if (standing.isFinal) continue;
        return `the abort of ${txId} is not final yet`;
      }
      if (standing.kind === "unopened")
        return this.#hasWaitedOut(key, attempt, rules.deadlineMs)
          ? null
          : `an observer of 0.2.0 may still open ${txId} with a hash that the receipt lacks`;
      if (standing.kind === "collecting")
        return standing.values.includes(BigInt(hash))
          ? `${txId} has votes for a hash that the receipt lacks. Their trustees must upgrade their observers`
          : null;
      const isWrong = standing.value === null || standing.value === BigInt(hash);
      return isWrong ? `${txId} is decided with a hash that the receipt lacks` : null;
    }
  }

  /**
   * Whether the attempt has had no votes for an observer's retry backoff plus one vote deadline.
   * The first call for an attempt starts that timer.
   */
  #hasWaitedOut(key: Hex, attempt: number, deadlineMs: number): boolean {
    const nowMs = this.#deps.clock.monotonicMs();
    const seen = this.#unopened.get(key);
    const sinceMs = seen?.attempt === attempt ? seen.sinceMs : nowMs;
    this.#unopened.set(key, { attempt, sinceMs });
    const aborts = attempt - FIRST_ATTEMPT;
    const pauseMs =
      aborts === 0 ? 0 : backoffMs(aborts - 1, deadlineMs, OBSERVER_LIMITS.attemptPauseMsMax);
    return nowMs - sinceMs >= pauseMs + deadlineMs;
  }
}
