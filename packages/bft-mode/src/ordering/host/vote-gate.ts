import type { PeerId } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { Replica } from "../../consensus/state.ts";
import type { LocalLog } from "../peers/local-log.ts";

export interface VoteGateDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly store: LocalLog;
}

/**
 * How long a starting node waits to detect a second process with its key, in ms. The peers reveal
 * such a process within this time.
 */
const DOUBLE_MS = 3_000;

/**
 * Stops a node from voting while an earlier vote that it has forgotten might still enter the
 * consensus log. A different second vote would get it banned.
 */
export class VoteGate {
  readonly #deps: VoteGateDependencies;
  /**
   * The height at which this node rejoined. It is cleared once f + 1 other trustees have proposed
   * blocks since then.
   */
  #rejoinedAt: number | null;
  #opensAtMs = 0;
  /** Each peer's height at the time when this node began to sign blocks. */
  #peersAtStart: Replica["peers"] = new Map();

  constructor(dependencies: VoteGateDependencies) {
    this.#deps = dependencies;
    this.#rejoinedAt = dependencies.store.blocks.notes<number | null>("rejoined")[0] ?? null;
  }

  /**
   * Whether this node needs more blocks before it may vote, so that even an idle log must produce
   * some.
   */
  get awaitsBlocks(): boolean {
    return this.#rejoinedAt !== null;
  }

  /** When the wait for a second process with this key ends, on the monotonic clock. */
  get opensAtMs(): number {
    return this.#opensAtMs;
  }

  /**
   * Whether this node must not sign blocks yet. A second process with the same key would contradict
   * it in consensus too, so signing blocks waits for the same duplicate check as voting.
   */
  holdsBlocks({ standing, height }: Replica): boolean {
    const isStarting = standing !== "signing" && height > 1;
    return isStarting || this.#deps.clock.monotonicMs() < this.#opensAtMs;
  }

  get isOpen(): boolean {
    const hasWaited = this.#deps.clock.monotonicMs() >= this.#opensAtMs;
    return hasWaited && !this.awaitsBlocks && this.#missedBlocks === 0;
  }

  /** What a closed gate waits for, for the operator. */
  get reason(): string {
    const missed = this.#missedBlocks;
    if (missed > 0) return `this node lacks ${missed} blocks, which may hold its own votes`;
    if (this.awaitsBlocks)
      return `this node has rejoined, and waits for blocks from ${this.#deps.store.tally.witnesses} other trustees, which may hold its own votes`;
    return `this node waits ${DOUBLE_MS / 1_000} s to detect a second process with its key`;
  }

  /**
   * How many blocks from before its start this node lacks. It takes f + 1 peers that are ahead,
   * because a Byzantine peer can claim any height.
   */
  get #missedBlocks(): number {
    const { head, committee, witnesses } = this.#deps.store.tally;
    const leads = committee
      .map((peer) => (this.#peersAtStart.get(peer)?.height ?? 0) - head.height - 1)
      .filter((lead) => lead > 0);
    return leads.toSorted((a, b) => b - a)[witnesses - 1] ?? 0;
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
