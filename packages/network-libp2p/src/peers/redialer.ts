import { backoffMs, type PeerId } from "@quorate/core";
import type { Clock, Logger } from "@quorate/ports";

interface RedialerDeps {
  readonly firstMs: number;
  readonly maxMs: number;
  readonly clock: Clock;
  /** From 0 to 1, for the jitter. */
  readonly random: () => number;
  readonly logger: Logger;
  /** @param failures how often in a row it has failed */
  readonly dial: (peer: PeerId, failures: number) => Promise<unknown>;
  readonly isConnected: (peer: PeerId) => boolean;
  /** How many dials may run at once, for so many peers. Default: all. */
  readonly dialsMax?: (peers: number) => number;
}

interface Target {
  readonly peer: PeerId;
  failures: number;
  /** One dial at a time, however often its addresses change. */
  isDialling: boolean;
  connectedAtMs: number | null;
  cancel: (() => void) | null;
}

/** A connection that lasted this long was a real one: the next loss begins with a short pause again. */
const SETTLED_MS = 10_000;

/**
 * Dials trustees whenever they are not connected, for ever. libp2p gives up after a few retries.
 */
export class Redialer {
  readonly #deps: RedialerDeps;
  readonly #targets = new Map<PeerId, Target>();
  /** Due, and waiting for another dial to end. */
  readonly #queued = new Set<Target>();
  #dials = 0;
  #running = false;

  constructor(deps: RedialerDeps) {
    this.#deps = deps;
  }

  /** Replaces the peers to keep. Those that stay keep their backoff. */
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
    // A peer that accepts and hangs up at once (it may have banned us) must not be
    // dialled in a tight loop: only a connection that lasted clears the backoff.
    const lastedMs =
      target.connectedAtMs === null ? 0 : this.#deps.clock.monotonicMs() - target.connectedAtMs;
    target.failures = lastedMs >= SETTLED_MS ? 0 : target.failures + 1;
    target.connectedAtMs = null;
    this.#schedule(target, this.#pauseMs(target.failures));
  }

  /** Dials a peer soon again, as when it has moved. */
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

  /** Peers that have failed least go first. Among them the order is random, or all nodes would dial the same one. */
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
    // The connection may be gone again before anyone told us of it.
    if (this.#isCurrent(target) && !isConnected(target.peer) && target.cancel === null)
      this.#schedule(target, this.#pauseMs(++target.failures));
  }

  #isCurrent(target: Target): boolean {
    return this.#running && this.#targets.get(target.peer) === target;
  }

  /** Doubling, capped, and spread over half its length, so that peers do not all come back at one instant. */
  #pauseMs(failures: number): number {
    const full = backoffMs(failures, this.#deps.firstMs, this.#deps.maxMs);
    return full * (0.5 + this.#deps.random() / 2);
  }
}
