import type { Replica } from "@quorate/consensus";
import type { PeerId } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import type { LocalLog } from "../peers/local-log.ts";

export interface VoteGateDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly store: LocalLog;
}

/** Another process with this key answers within so long, once the peers know of both. In ms. */
const DOUBLE_MS = 3_000;

/** Keeps a node from voting while the log may be about to get a vote that it has forgotten (I6). */
export class VoteGate {
  readonly #deps: VoteGateDependencies;
  /** The height at which it has rejoined, until f + 1 other trustees have proposed since. */
  #rejoinedAt: number | null;
  #opensAtMs = 0;
  /** With the heights that they had when this node began to sign. */
  #peersAtStart: Replica["peers"] = new Map();

  constructor(dependencies: VoteGateDependencies) {
    this.#deps = dependencies;
    this.#rejoinedAt = dependencies.store.blocks.notes<number | null>("rejoined")[0] ?? null;
  }

  /** It needs more blocks, so an idle log must make some. */
  get awaitsBlocks(): boolean {
    return this.#rejoinedAt !== null;
  }

  /** When another process with this key would have answered, by the monotonic clock. */
  get opensAtMs(): number {
    return this.#opensAtMs;
  }

  /** A copy of this node would contradict the original in a block too. So its first statement waits as long as its first vote. */
  holdsBlocks({ standing, height }: Replica): boolean {
    const isStarting = standing !== "signing" && height > 1;
    return isStarting || this.#deps.clock.monotonicMs() < this.#opensAtMs;
  }

  get isOpen(): boolean {
    const hasWaited = this.#deps.clock.monotonicMs() >= this.#opensAtMs;
    return hasWaited && !this.awaitsBlocks && !this.#lacksBlocks;
  }

  /** Its own votes may be in the blocks that it has missed. The word of f + 1, for a liar may claim any height. */
  get #lacksBlocks(): boolean {
    const { head, committee, witnesses } = this.#deps.store.tally;
    const isAhead = (peer: PeerId): boolean =>
      (this.#peersAtStart.get(peer)?.height ?? 0) > head.height + 1;
    return committee.filter(isAhead).length >= witnesses;
  }

  onStanding(before: Replica, { height, peers }: Replica): void {
    this.#peersAtStart = peers;
    if (height > 1) this.#opensAtMs = this.#deps.clock.monotonicMs() + DOUBLE_MS;
    if (before.standing === "rejoining") this.#setRejoinedAt(height);
  }

  onExecuted(): void {
    const { self, store } = this.#deps;
    const since = this.#rejoinedAt;
    if (since === null) return;
    const { head, witnesses } = store.tally;
    const proposers = [...head.said].filter(([by, { height }]) => by !== self && height >= since);
    if (proposers.length >= witnesses) this.#setRejoinedAt(null);
  }

  #setRejoinedAt(height: number | null): void {
    this.#rejoinedAt = height;
    this.#deps.store.blocks.note("rejoined", "", height);
  }
}
