import { type AbortOptions, type Clock, untilAborted } from "@quorate/core/ports";
import { type IdlePace, NEVER_IDLE, type UsesIdlePace } from "@quorate/core/runtime";
import { chainIdOf } from "../rpc/common-reads.ts";
import {
  nullOn,
  type RpcCall,
  type RpcEndpoint,
  RpcFailure,
  withOptions,
} from "../rpc/json-rpc.ts";
import { lasting } from "./chain-errors.ts";
import { checkCaughtUp } from "./sync-status.ts";

/**
 * A read of one or more requests that all go to the same endpoint, so that the answers are
 * consistent. `call` carries the read's abort signal.
 */
export type Work<T> = (call: RpcCall, label: string) => Promise<T>;

/**
 * Between two reads an endpoint may start to sync again, or be routed to another chain. So it is
 * checked at this interval, in ms, and less often while the process is idle.
 */
const CHECK_MS = 60_000;

/** @throws ChainError WRONG_CHAIN */
export function requireChainId(label: string, actual: number, expected: number): void {
  if (actual !== expected)
    throw lasting(
      "WRONG_CHAIN",
      `endpoint ${label} is on chain ${actual}, but chain ${expected} was expected`,
    );
}

/** An endpoint that is read only while it serves the expected chain and is not syncing. */
export class ChainEndpoint {
  readonly rpc: RpcEndpoint;
  readonly label: string;
  /** Whether the endpoint's chain id has been checked since its last failure. */
  isVerified = false;
  /** Why this endpoint is considered behind the others, or null. */
  lag: string | null = null;
  readonly #chainId: number;
  readonly #clock: Clock;
  readonly #idlePace: IdlePace;
  /** When the last check began, by the monotonic clock. */
  #checkedAtMs = 0;
  #recheck: Promise<void> | null = null;

  constructor(
    rpc: RpcEndpoint,
    chainId: number,
    { clock, idlePace = NEVER_IDLE }: { readonly clock: Clock } & UsesIdlePace,
  ) {
    this.rpc = rpc;
    this.label = rpc.label;
    this.#chainId = chainId;
    this.#clock = clock;
    this.#idlePace = idlePace;
  }

  async run<T>(work: Work<T>, { signal }: AbortOptions = {}): Promise<T> {
    const call = withOptions(this.rpc.call, { signal });
    if (!this.isVerified) await this.#verify(call);
    // A repeated check runs beside the read, so that a vote after a quiet time waits for no further
    // round trip. Other reads share it, so this read's signal must not end it.
    else if (this.#isRecheckDue)
      this.#recheck = this.#checkAgain().finally(() => (this.#recheck = null));
    const recheck = this.#recheck;
    if (recheck === null) return await work(call, this.label);
    const answer = work(call, this.label);
    answer.catch(() => {});
    await untilAborted(recheck, signal);
    return await answer;
  }

  get #isRecheckDue(): boolean {
    const isOld = this.#clock.monotonicMs() - this.#checkedAtMs >= CHECK_MS;
    return isOld && this.#recheck === null && this.#idlePace.isDue("health", this.#checkedAtMs);
  }

  async #verify(call: RpcCall): Promise<void> {
    this.#checkedAtMs = this.#clock.monotonicMs();
    requireChainId(this.label, await chainIdOf(call), this.#chainId);
    await checkCaughtUp(call, this.#clock);
    this.isVerified = true;
  }

  async #checkAgain(): Promise<void> {
    const { call } = this.rpc;
    this.#checkedAtMs = this.#clock.monotonicMs();
    // If it gets no answer, the read decides whether the endpoint still works.
    const checkChainId = async (): Promise<void> => {
      const actual = await chainIdOf(call).catch(nullOn(RpcFailure));
      if (actual !== null) requireChainId(this.label, actual, this.#chainId);
    };
    try {
      await Promise.all([checkChainId(), checkCaughtUp(call, this.#clock)]);
    } catch (error) {
      // The reads that waited for this check may all have been aborted.
      this.isVerified = false;
      throw error;
    }
  }
}
