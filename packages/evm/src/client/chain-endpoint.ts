import type { AbortOptions, Clock } from "@quorate/core/ports";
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
 * checked at this interval, in ms.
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
  #checkDueMs = 0;

  constructor(rpc: RpcEndpoint, chainId: number, clock: Clock) {
    this.rpc = rpc;
    this.label = rpc.label;
    this.#chainId = chainId;
    this.#clock = clock;
  }

  async run<T>(work: Work<T>, { signal }: AbortOptions = {}): Promise<T> {
    const call = withOptions(this.rpc.call, { signal });
    await this.#verify(call);
    return await work(call, this.label);
  }

  async #verify(call: RpcCall): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (this.isVerified && nowMs < this.#checkDueMs) return;
    this.#checkDueMs = nowMs + CHECK_MS;
    const asked = chainIdOf(call);
    // If a repeated check gets no answer, the read decides whether the endpoint still works.
    const actual = await (this.isVerified ? asked.catch(nullOn(RpcFailure)) : asked);
    if (actual !== null) requireChainId(this.label, actual, this.#chainId);
    await checkCaughtUp(call, this.#clock);
    this.isVerified = true;
  }
}
