import { type Chain, ChainError, type Clock, type ReadOptions } from "@quorate/core/ports";
import type { MemoryChain } from "./memory-chain.ts";

/** The real client asks an endpoint for its chain id at this interval, in ms. */
const CHAIN_ID_MS = 60_000;
/** The members of a client that need no answer from the endpoint, or only announce new blocks. */
const NOT_ROUTED = new Set<PropertyKey>(["encodeDelivery", "encodeAdvance", "stop", "watchHeads"]);

/**
 * One process's provider for a `MemoryChain`. Its faults change what that process sees, while other
 * processes and a test's checks still see the true chain.
 */
export class MemoryEndpoint {
  readonly client: Chain;
  /**
   * The logs of blocks before `beforeBlock` have expired. A read of them is refused, or answered as
   * if they had no events. Null while all logs are kept.
   */
  expiry: { readonly beforeBlock: bigint; readonly answer: "refusal" | "empty" } | null = null;
  readonly #chain: MemoryChain;
  readonly #clock: Clock;
  #served: MemoryChain;
  /** When the client notices a wrong chain id without being asked to, by the monotonic clock. */
  #noticedAtMs = 0;

  constructor(chain: MemoryChain, dependencies: { readonly clock: Clock }) {
    this.#chain = chain;
    this.#served = chain;
    this.#clock = dependencies.clock;
    this.client = new Proxy(chain, {
      get: (_, name) => {
        const member: unknown = Reflect.get(chain, name);
        if (typeof member !== "function") return member;
        return (...args: unknown[]): unknown => this.#call(name, args);
      },
    });
  }

  /**
   * Answers reads from this chain from now on. If it has another id, the client notices that after
   * a minute, or in a read with `checksChainId`. No transaction is sent while it is the wrong chain.
   */
  routeTo(chain: MemoryChain): void {
    this.#served = chain;
    this.#noticedAtMs = this.#clock.monotonicMs() + CHAIN_ID_MS;
  }

  #call(name: PropertyKey, args: unknown[]): unknown {
    const chain = NOT_ROUTED.has(name) ? this.#chain : this.#served;
    if (chain !== this.#chain && name === "send")
      return Promise.resolve({ kind: "unreachable", detail: "the endpoint serves another chain" });
    if (chain.chainId !== this.#chain.chainId) {
      const { checksChainId = false }: ReadOptions = Object(args.at(-1));
      if (checksChainId || this.#clock.monotonicMs() >= this.#noticedAtMs) {
        this.#noticedAtMs = 0;
        const message = `the endpoint serves chain ${chain.chainId}, but chain ${this.#chain.chainId} was expected`;
        return Promise.reject(new ChainError("WRONG_CHAIN", message, { retryable: false }));
      }
    }
    if (name === "recordedIn")
      return this.#recordedIn(...(args as Parameters<MemoryChain["recordedIn"]>));
    return Reflect.apply(Reflect.get(chain, name), chain, args);
  }

  #recordedIn: MemoryChain["recordedIn"] = (fromBlock, toBlock, options) => {
    const { expiry } = this;
    if (expiry === null || fromBlock >= expiry.beforeBlock)
      return this.#served.recordedIn(fromBlock, toBlock, options);
    if (expiry.answer === "empty")
      return this.#served.recordedIn(expiry.beforeBlock, toBlock, options);
    const message = `the logs before block ${expiry.beforeBlock} are pruned`;
    return Promise.reject(new ChainError("RPC_ERROR", message, { retryable: true }));
  };
}
