import { backoffMs } from "@quorate/core";
import type { AbortOptions } from "@quorate/core/ports";
import { entriesOf, readData, requestLogs } from "@quorate/evm";
import { guardFilter } from "../../../chain/guard/guard-events.ts";
import type { LogEndpoint } from "../../../chain/source/log-endpoint.ts";
import { isDoubt } from "../../../deposits/errors.ts";
import { WATCH_LIMITS } from "../../limits.ts";
import type { WatchConnections } from "../compose-watch.ts";
import type { Duty } from "../watch-state.ts";

/** How `watch.startBlock` relates to the block of the guard's deployment. */
export type StartVerdict =
  | { readonly kind: "complete"; readonly problem: null }
  | { readonly kind: "late" | "unknown"; readonly problem: string };

/** A question about a guard at one block of one endpoint. */
type Probe = (
  endpoint: LogEndpoint,
  guard: string,
  block: number,
  options: AbortOptions,
) => Promise<boolean>;

/** Whether the guard emitted `OwnerSet` in this block, as its constructor does. */
const setsOwner: Probe = async (endpoint, guard, block, options) => {
  const filter = guardFilter(guard, { kinds: ["owned"] });
  const call = (method: string, params: readonly unknown[]): Promise<unknown> =>
    endpoint.request(method, params, options);
  const logs = await requestLogs(call, filter, { from: block, to: block });
  return entriesOf(logs, filter).length > 0;
};

const hasCode: Probe = async (endpoint, guard, block, options) => {
  const code = await endpoint.request("eth_getCode", [guard, `0x${block.toString(16)}`], options);
  return readData(code, "code") !== "0x";
};

/**
 * Checks whether a watch starts after its guard's deployment, and so misses the holds in between.
 * On some rollups `deployedAtBlock` is a block number of the parent chain, so it is only a hint
 * where to find the constructor's log. Contract code before the start block also proves a late
 * start, but reading it needs an archive node.
 * @throws Doubt
 */
export async function judgeStartBlock(
  startBlock: number,
  { guard, route }: WatchConnections,
  signal: AbortSignal,
): Promise<StartVerdict> {
  const complete = { kind: "complete", problem: null } as const;
  if (startBlock === 0) return complete;
  const late = (advice: string): StartVerdict => ({
    kind: "late",
    problem: `watch.startBlock ${startBlock} is after the guard's deployment, so earlier holds are not checked. Set it to ${advice}, and restart the observer`,
  });
  /**
   * Runs a probe at a block. Null if no quorum of endpoints agrees. An endpoint is not marked
   * faulty for lacking old blocks.
   */
  const ask = async (probe: Probe, block: number): Promise<boolean | null> => {
    try {
      return await guard.readAgreed(
        block,
        (_, endpoint, options) => probe(endpoint, route.consumer, block, options).catch(() => null),
        signal,
      );
    } catch (error) {
      if (isDoubt(error)) return null;
      throw error;
    }
  };
  const named = (await guard.origin(signal))?.deployedAtBlock;
  if (named !== undefined && (await ask(setsOwner, named)) === true)
    return named < startBlock ? late(String(named)) : complete;
  const hadCode = await ask(hasCode, startBlock - 1);
  if (hadCode === true) return late("the block of the deployment");
  if (hadCode === false || (await ask(setsOwner, startBlock)) === true) return complete;
  return {
    kind: "unknown",
    problem: `the endpoints do not show the guard's deployment. Make sure that watch.startBlock ${startBlock} is not after it, because earlier holds are not checked`,
  };
}

/**
 * Repeats `judgeStartBlock` with back-off, so that an outage or a wrong answer is eventually
 * corrected.
 */
export class StartCheck {
  readonly #startBlock: number;
  readonly #connections: WatchConnections;
  /** The last verdict other than `unknown`. */
  #known: StartVerdict | null = null;
  #checks = 0;

  constructor(startBlock: number, connections: WatchConnections) {
    this.#startBlock = startBlock;
    this.#connections = connections;
  }

  duty(): Duty {
    return {
      reason: "behind",
      detail: this.#known?.problem ?? "",
      lateMs: 0,
      isLapsed: this.#known?.kind === "late",
      blindAfterMs: Infinity,
    };
  }

  /** @returns the pause before the next check, in ms */
  async check(signal: AbortSignal): Promise<number> {
    const { idleLookMs, retryMsMax } = WATCH_LIMITS;
    try {
      const verdict = await judgeStartBlock(this.#startBlock, this.#connections, signal);
      if (verdict.kind !== "unknown") this.#known = verdict;
      this.#connections.problems.set("start block", (this.#known ?? verdict).problem);
    } catch (error) {
      if (!isDoubt(error)) throw error;
      // No need to report the outage here, because the health check `guard` does.
      return idleLookMs;
    }
    return backoffMs(this.#checks++, idleLookMs, retryMsMax);
  }
}
