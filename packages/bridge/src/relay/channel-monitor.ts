import { ChainError, type Clock } from "@quorate/core/ports";
import type { Problems } from "@quorate/core/runtime";
import type { AgreedChain } from "@quorate/evm";
import { type LayerZeroChannel, openChannel } from "../chain/adapters/layerzero-channel.ts";
import type { Route } from "../chain/consumer/ids.ts";
import type { Cursor } from "../deposits/source/scan-state.ts";
import { RELAY_LIMITS } from "./limits.ts";

/** The name of the channel monitor's check in `/ready`. */
export const CHANNEL_CHECK = "channel";

export interface ChannelMonitorDependencies {
  readonly source: AgreedChain;
  readonly destination: AgreedChain;
  /** The last final block of the source that the relay has read. */
  readonly cursor: () => Cursor;
  readonly problems: Problems;
  readonly clock: Clock;
}

/**
 * Finds a gap in the nonces of a LayerZero channel. It compares LayerZero's own counters on both
 * chains, so it also notices a packet of which the relay has no log.
 */
export class ChannelMonitor {
  readonly #route: Route;
  readonly #deps: ChannelMonitorDependencies;
  #sending: LayerZeroChannel | null = null;
  #receiving: LayerZeroChannel | null = null;
  /** The last nonce that is known to be in a final block of the source. */
  #finalNonce = 0n;
  /** A nonce that was read at the source's head, and the wall-clock time of that read. */
  #sample: { readonly nonce: bigint; readonly timeMs: number } | null = null;
  #missingNonce: bigint | null = null;
  /**
   * Since when the same nonce has been missing, or the channel has been unreadable. Null while the
   * channel is not blocked.
   */
  #blockedSinceMs: number | null = null;

  constructor(route: Route, dependencies: ChannelMonitorDependencies) {
    this.#route = route;
    this.#deps = dependencies;
  }

  get blockedMs(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    return nowMs - (this.#blockedSinceMs ?? nowMs);
  }

  /** @returns the pause before the next poll, in ms */
  async poll(signal: AbortSignal): Promise<number> {
    const { problems, clock } = this.#deps;
    const problem = await this.#compareNonces(signal).catch((error: unknown) => {
      if (!(error instanceof ChainError)) throw error;
      return `the LayerZero channel can't be read: ${error.message}`;
    });
    if (problem === null) this.#blockedSinceMs = null;
    else this.#blockedSinceMs ??= clock.monotonicMs();
    problems.set(CHANNEL_CHECK, this.blockedMs >= RELAY_LIMITS.channelGraceMs ? problem : null);
    return RELAY_LIMITS.channelPollMs;
  }

  /**
   * Compares the channel's nonces on both chains.
   * @returns the problem, or null if every final packet is verified
   */
  async #compareNonces(signal: AbortSignal): Promise<string | null> {
    const { source, destination } = this.#deps;
    const options = { signal };
    this.#sending ??= await openChannel(
      source,
      { address: this.#route.source, side: "send" },
      options,
    );
    this.#receiving ??= await openChannel(
      destination,
      { address: this.#route.consumer, side: "receive" },
      options,
    );
    if (this.#sending === null || this.#receiving === null)
      return `the LayerZero channel can't be read: no endpoint was found for the DVN's ${this.#sending === null ? "send" : "receive"} library. Run \`quorate bridge check\``;
    const missing = await this.#receiving.firstMissingNonce(options);
    if (missing !== this.#missingNonce) this.#blockedSinceMs = null;
    this.#missingNonce = missing;
    await this.#refreshFinalNonce(this.#sending, signal);
    if (missing > this.#finalNonce) return null;
    return `the packet with nonce ${missing} is not verified at LayerZero's endpoint ${this.#receiving.endpoint}, and blocks all later ones (${this.#finalNonce - missing} so far). Run \`quorate deposit\` with its transaction. If it can't be attested soon, the application's owner can let the others pass with \`nilify\`: see the runbook ChannelBlocked. Do not remove the adapter`;
  }

  async #refreshFinalNonce(sending: LayerZeroChannel, signal: AbortSignal): Promise<void> {
    const { block, timeMs } = this.#deps.cursor();
    if (timeMs === null) return;
    try {
      this.#finalNonce = await sending.lastSentNonce({ block, signal });
      this.#sample = null;
      return;
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
    }
    // On a fast chain, only an archive node still has a final block's state. So read the nonce at
    // the head instead, and treat it as final once the final block's timestamp reaches the time of
    // that read.
    if (this.#sample !== null && this.#sample.timeMs <= timeMs) {
      this.#finalNonce = this.#sample.nonce;
      this.#sample = null;
    }
    const nonce = this.#sample?.nonce ?? (await sending.lastSentNonce({ signal }));
    const nowMs = this.#deps.clock.nowMs();
    this.#sample = { nonce, timeMs: Math.min(nowMs, this.#sample?.timeMs ?? nowMs) };
  }
}
