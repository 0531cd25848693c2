import { backoffMs, type PeerId } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";

interface RedialerDeps {
  readonly firstMs: number;
  readonly maxMs: number;
  readonly clock: Clock;
  /** Returns a random number from 0 to 1, for the backoff's jitter. */
  readonly random: () => number;
  readonly logger: Logger;
  /**
   * Dials a peer.
   * @param failures the number of failed dials and short-lived connections since the peer's backoff
   * was last reset
   */
  readonly dial: (peer: PeerId, failures: number) => Promise<unknown>;
  readonly isConnected: (peer: PeerId) => boolean;
  /** Maximum concurrent dials, given the number of peers. Unlimited by default. */
  readonly dialsMax?: (peers: number) => number;
}

interface Target {
  readonly peer: PeerId;
  failures: number;
  /** Ensures one dial at a time to this peer, however often its addresses change. */
  isDialling: boolean;
  connectedAtMs: number | null;
  cancel: (() => void) | null;
}

/**
 * A connection that lasted this many ms counts as stable, and resets the backoff when it is lost.
 */
const SETTLED_MS = 10_000;

/** Redials disconnected trustees indefinitely. libp2p itself gives up after a few retries. */
export class Redialer {
  readonly #deps: RedialerDeps;
  readonly #targets = new Map<PeerId, Target>();
  /** Peers that are due to be dialled, and wait for another dial to end. */
  readonly #queued = new Set<Target>();
  #dials = 0;
  #running = false;

  constructor(deps: RedialerDeps) {
    this.#deps = deps;
  }

  /** Replaces the set of peers to stay connected to. Peers that remain keep their backoff. */
  setTargets(targets: ReadonlySet<PeerId>): void {
    for (const [peer, target] of this.#targets) {
      if (targets.has(peer)) continue;
      target.cancel?.();
      this.#targets.delete(peer);
    }
    for (const peer of targets) {
      if (this.#targets.has(peer)) continue;
      const target = { peer, failures: 0, isDialling: false, connectedAtMs: null, cancel: null };
      this.#targets.set(peer, target);
      if (this.#running) this.#schedule(target, 0);
    }
  }

  start(): void {
    this.#running = true;
    for (const target of this.#targets.values()) this.#schedule(target, 0);
  }

  stop(): void {
    this.#running = false;
    for (const target of this.#targets.values()) {
      target.cancel?.();
      target.cancel = null;
    }
  }

  onConnect(peer: PeerId): void {
    const target = this.#targets.get(peer);
    if (target === undefined) return;
    target.connectedAtMs = this.#deps.clock.monotonicMs();
    target.cancel?.();
    target.cancel = null;
  }

  onDisconnect(peer: PeerId): void {
    const target = this.#targets.get(peer);
    if (target === undefined || !this.#running) return;
    // Only a stable connection resets the backoff. Otherwise a peer that accepts and disconnects at
    // once, as after banning this node, would be dialled in a tight loop.
    const lastedMs =
      target.connectedAtMs === null ? 0 : this.#deps.clock.monotonicMs() - target.connectedAtMs;
    target.failures = lastedMs >= SETTLED_MS ? 0 : target.failures + 1;
    target.connectedAtMs = null;
    this.#schedule(target, this.#pauseMs(target.failures));
  }

  /**
   * Resets a peer's backoff and dials it after `delayMs`, for example when its address has changed.
   */
  nudge(peer: PeerId, delayMs = 0): void {
    const target = this.#targets.get(peer);
    if (target === undefined || !this.#running) return;
    target.failures = 0;
    this.#schedule(target, delayMs);
  }

  #schedule(target: Target, delayMs: number): void {
    target.cancel?.();
    this.#queued.delete(target);
    target.cancel = this.#deps.clock.schedule(delayMs, () => {
      target.cancel = null;
      this.#queued.add(target);
      this.#dialQueued();
    });
  }

  /**
   * Dials the peers with the fewest failures first. Ties are broken at random, or all nodes would
   * dial the same peer.
   */
  #dialQueued(): void {
    const { dialsMax, random } = this.#deps;
    while (this.#dials < (dialsMax?.(this.#targets.size) ?? Number.POSITIVE_INFINITY)) {
      const least = Math.min(...this.#queued.values().map(({ failures }) => failures));
      const first = [...this.#queued].filter(({ failures }) => failures === least);
      const target = first[Math.floor(random() * first.length) % first.length];
      if (target === undefined) return;
      this.#queued.delete(target);
      this.#dials++;
      void this.#attempt(target).finally(() => {
        this.#dials--;
        this.#dialQueued();
      });
    }
  }

  async #attempt(target: Target): Promise<void> {
    const { dial, isConnected, logger } = this.#deps;
    if (!this.#isCurrent(target) || isConnected(target.peer) || target.isDialling) return;
    target.isDialling = true;
    try {
      await dial(target.peer, target.failures);
    } catch (error) {
      if (!this.#isCurrent(target)) return;
      target.failures++;
      const pauseMs = this.#pauseMs(target.failures);
      logger.debug("peer not reached, dialling again later", {
        peerId: target.peer,
        failures: target.failures,
        pauseMs,
        error: String(error),
      });
      this.#schedule(target, pauseMs);
      return;
    } finally {
      target.isDialling = false;
    }
    // The connection may already have closed again, without a disconnect event.
    if (this.#isCurrent(target) && !isConnected(target.peer) && target.cancel === null)
      this.#schedule(target, this.#pauseMs(++target.failures));
  }

  #isCurrent(target: Target): boolean {
    return this.#running && this.#targets.get(target.peer) === target;
  }

  /**
   * Exponential backoff with jitter between 50% and 100%, so that peers do not all redial at the
   * same instant.
   */
  #pauseMs(failures: number): number {
    const full = backoffMs(failures, this.#deps.firstMs, this.#deps.maxMs);
    return full * (0.5 + this.#deps.random() / 2);
  }
}
