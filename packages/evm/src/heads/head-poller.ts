import type { AbortOptions, BlockRef, Clock } from "@quorate/core/ports";
import { type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import { readBlock } from "../rpc/rpc-shapes.ts";
import { BlockTime } from "./block-time.ts";

export type HeadTag = "latest" | "safe" | "finalized";

export interface PollOptions extends AbortOptions {
  /** Accepts a head that another reader has requested less than this many ms ago. Default: 0. */
  readonly ageMsMax?: number | undefined;
}

export interface PolledHead {
  /** The endpoint's unparsed answer. */
  readonly answer: unknown;
  /** Null if the answer is not a block. */
  readonly block: BlockRef | null;
  /** When the request began, by the monotonic clock. */
  readonly askedMs: number;
}

/** What the readers of one process know about one endpoint's head. */
interface SharedHead {
  newest: PolledHead | null;
  pending: { readonly head: Promise<PolledHead>; readonly askedMs: number } | null;
  readonly blockTime: BlockTime;
}

/**
 * How long a reader waits for another reader's request before it also sends its own, in ms. The
 * other reader may have a longer timeout, or a lower priority under a rate limit.
 */
const JOIN_MS = 500;

/** Keyed by clock. A process has one clock, so this keeps simulated processes in one test apart. */
const sharedHeads = new WeakMap<Clock, Map<string, SharedHead>>();

/**
 * One reader's polls of one endpoint's head. The readers of a process share their answers, but only
 * for the same endpoint. So each reader still applies its own quorum, and a false head counts
 * against no other endpoint. Failures are not shared.
 */
export class HeadPoller {
  readonly #tag: HeadTag;
  readonly #clock: Clock;
  readonly #shared: SharedHead;
  #last: PolledHead | null = null;

  constructor(url: string, tag: HeadTag, clock: Clock) {
    const byName = sharedHeads.getOrInsertComputed(clock, () => new Map());
    this.#shared = byName.getOrInsertComputed(`${tag} ${url}`, () => ({
      newest: null,
      pending: null,
      blockTime: new BlockTime(),
    }));
    this.#tag = tag;
    this.#clock = clock;
  }

  /** The head of this reader's last successful poll. */
  get last(): PolledHead | null {
    return this.#last;
  }

  /** The chain's block time according to this endpoint, in ms. Zero if it is unknown. */
  get blockMs(): number {
    return this.#shared.blockTime.estimateMs(this.#clock.monotonicMs());
  }

  /** Wraps an endpoint's calls, so that a request for the head becomes a poll. */
  wrap(call: RpcCall, options: PollOptions): RpcCall {
    return async (method, params) => {
      if (method !== "eth_getBlockByNumber" || params[0] !== this.#tag)
        return await call(method, params);
      const head = await this.#poll(() => this.#ask(call), options);
      this.#last = head;
      return head.answer;
    };
  }

  async #poll(
    ask: () => Promise<PolledHead>,
    { ageMsMax = 0, signal }: PollOptions,
  ): Promise<PolledHead> {
    signal?.throwIfAborted();
    const { newest, pending } = this.#shared;
    const nowMs = this.#clock.monotonicMs();
    // A reader never gets the same answer twice, so each of its polls can show a new block.
    if (newest !== null && newest !== this.#last && nowMs - newest.askedMs < ageMsMax)
      return newest;
    if (pending === null || nowMs - pending.askedMs >= Math.min(ageMsMax, JOIN_MS))
      return await ask();
    const joined = new AbortController();
    const until = AbortSignal.any([joined.signal, ...(signal === undefined ? [] : [signal])]);
    const own = this.#clock.sleep(JOIN_MS, { signal: until }).then(ask);
    try {
      return await Promise.race([pending.head.catch(() => own), own]);
    } finally {
      joined.abort();
    }
  }

  async #ask(call: RpcCall): Promise<PolledHead> {
    const shared = this.#shared;
    const askedMs = this.#clock.monotonicMs();
    const answered = call("eth_getBlockByNumber", [this.#tag, false]);
    const head = answered.then((answer) => ({ answer, block: blockOrNull(answer), askedMs }));
    const pending = { head, askedMs };
    shared.pending = pending;
    try {
      const polled = await head;
      if (polled.block !== null && askedMs >= (shared.newest?.askedMs ?? askedMs)) {
        shared.newest = polled;
        shared.blockTime.note(polled.block, askedMs);
      }
      return polled;
    } finally {
      if (shared.pending === pending) shared.pending = null;
    }
  }
}

/** Null for a malformed block, which each reader reports in its own way. */
function blockOrNull(answer: unknown): BlockRef | null {
  try {
    return readBlock(answer);
  } catch (error) {
    if (error instanceof RpcFailure) return null;
    throw error;
  }
}
