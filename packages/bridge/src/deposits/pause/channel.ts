import type { EvmAddress } from "@quorate/core";
import { type Clock, type FinalityMode, isRetryable, type Logger } from "@quorate/core/ports";
import { AgreedChain, type CallSender, lookAtChain, outlastingLag } from "@quorate/evm";
import { ConsumerHistory } from "../../chain/guard/consumer-history.ts";
import { messageOf } from "../errors.ts";
import type { PauseView } from "../rules/pause.ts";

/** A guard, and the endpoints of its chain. */
export interface PauseTarget {
  readonly rpcUrls: readonly string[];
  readonly chainId: number;
  readonly consumer: EvmAddress;
  readonly finality: FinalityMode;
  readonly timeoutMs: number;
  readonly leastTipGwei?: number | undefined;
}

export interface PauseDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The guard is not known to be paused. The message says why, and what to do. */
export class PauseError extends Error {
  override readonly name = "PauseError";
  readonly code = "NOT_PAUSED";
}

export const isPermanent = (error: unknown): boolean =>
  error instanceof PauseError ||
  (error instanceof Error && "retryable" in error && !isRetryable(error));

/**
 * An endpoint without a new block for this many ms is considered stalled. Its report that the guard
 * is not paused may then be ignored, once a pause has been sent through it.
 */
const STILL_MS = 10_000;

/**
 * A way to send the pause transaction: through all endpoints together, or through a single
 * endpoint.
 */
export class Channel {
  chain: AgreedChain;
  target: PauseTarget;
  sender: CallSender | null = null;
  /** Why the last attempt through this channel failed, if a retry is unlikely to help. */
  refusal: string | null = null;
  wasTried = false;
  /** How many attempts through this channel have timed out. */
  timeouts = 0;

  constructor(target: PauseTarget, dependencies: PauseDependencies) {
    this.target = target;
    this.chain = chainOf(target, dependencies);
  }

  historyAt(block: number, signal: AbortSignal): ConsumerHistory {
    return new ConsumerHistory(this.chain, this.target.consumer, block, { signal });
  }

  /** @throws PauseError if the account may not pause; ChainError */
  async requireArmed(account: string, signal: AbortSignal): Promise<void> {
    const { guard } = this.historyAt(0, signal);
    if ((await guard.isArmed(account)) || (await guard.status()).owner === account) return;
    const isGuardian = (await guard.guardians()).some(({ address }) => address === account);
    const why = isGuardian ? "has paused before, and is not re-armed" : "is not a guardian";
    throw new PauseError(
      `${account} ${why}. Ask the owner, or a guardian that \`quorate guard status\` lists`,
    );
  }
}

/** A channel through a single endpoint, with the guard state that the endpoint last reported. */
export class Endpoint extends Channel implements PauseView {
  state: PauseView["state"] = "unreadable";
  block = -1;
  /** The last block at which the endpoint reported the guard as unpaused. */
  payingAtBlock: number | null = null;
  isStill = false;
  /** Why the guard can't be read through this endpoint. */
  problem = "it has not answered yet";
  isProblemPermanent = false;
  readonly #deps: PauseDependencies;
  #hasGuard = false;
  #movedMs: number | null = null;
  #polling: Promise<void> | null = null;
  #mustAskChainId: boolean;

  constructor(target: PauseTarget, isChainIdGuessed: boolean, dependencies: PauseDependencies) {
    super(target, dependencies);
    this.#deps = dependencies;
    this.#mustAskChainId = isChainIdGuessed;
  }

  /** Reads the guard's state, or joins the read that is under way. It never rejects. */
  poll(signal: AbortSignal): Promise<void> {
    this.#movedMs ??= this.#deps.clock.monotonicMs();
    this.#polling ??= this.#read(signal).finally(() => {
      this.#polling = null;
    });
    return this.#polling;
  }

  describe(): string {
    const label = this.chain.pool.labels.join();
    if (this.state === "unreadable") return `${label} can't be read: ${this.problem}`;
    return `${label} shows it ${this.state} at block ${this.block}`;
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    try {
      if (this.#mustAskChainId) await this.#followOwnChainId(signal);
      const block = Number((await this.chain.head({ signal })).number);
      const { guard } = this.historyAt(block, signal);
      this.#hasGuard ||= (await guard.origin()) !== null;
      if (!this.#hasGuard) throw new PauseError(describeMissingGuard(this.target));
      this.state = (await guard.isPaused()) ? "paused" : "paying";
      if (this.state === "paying") this.payingAtBlock = block;
      if (block > this.block) this.#movedMs = clock.monotonicMs();
      this.block = Math.max(this.block, block);
    } catch (error) {
      if (signal.aborted) return;
      this.state = "unreadable";
      this.problem = messageOf(error);
      this.isProblemPermanent = isPermanent(error);
    }
    this.isStill = clock.monotonicMs() - (this.#movedMs ?? 0) >= STILL_MS;
  }

  async #followOwnChainId(signal: AbortSignal): Promise<void> {
    const [url = ""] = this.target.rpcUrls;
    const { clock } = this.#deps;
    const { chainId } = await lookAtChain({ ...this.target, url }, { clock }, { signal });
    this.target = { ...this.target, chainId };
    this.chain = chainOf(this.target, this.#deps);
    this.#mustAskChainId = false;
  }
}

export const describeMissingGuard = ({ chainId, consumer }: PauseTarget): string =>
  `chain ${chainId} has no QuorateGuard at ${consumer}: check the address and the endpoints. A QuorateLogConsumer has no limit and no pause`;

const chainOf = (target: PauseTarget, dependencies: PauseDependencies): AgreedChain =>
  new AgreedChain({ ...target, rank: "pause" }, outlastingLag(dependencies), "pair");
