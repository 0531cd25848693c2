import type { AnchorReader, Chain, FinalityMode, SendAnchor } from "@quorate/core/ports";
import type { Options, Uses } from "@quorate/engine";
import {
  type Claim,
  isLonger,
  type LedgerCopy,
  type Round,
  type ShardHead,
  type SignedAnchor,
} from "@quorate/ledger";
import { ROUND_TIMEOUT_MS } from "./round-pace.ts";

interface AnchoringOptions {
  readonly finality: FinalityMode;
  readonly anchorMs: number;
}

export interface AnchoringDependencies extends Uses<"clock"> {
  readonly chain: Pick<Chain, "finalizedHead">;
  readonly anchors: AnchorReader;
  /** Null if the submitter has no account for anchors. */
  readonly sendAnchor: SendAnchor | null;
}

/**
 *     idle ── begin ──→ signing ── send ──→ sent ── takeFinal ──→ idle
 *                          └────── send, if it fails or gives up ──→ idle
 */
type State =
  | { readonly kind: "idle" }
  /**
   * A round gathers signatures for the contract. It is kept here after its certification, because a
   * trustee may cosign but withhold that signature.
   */
  | { readonly kind: "signing"; readonly round: Round }
  /** The anchor was mined in this block, which is not final yet. */
  | { readonly kind: "sent"; readonly anchor: SignedAnchor; readonly block: bigint };

/**
 * The delay after an attempt to anchor, in ms, because a failed attempt may have cost gas. A
 * shorter `anchorMs` replaces it.
 */
const RETRY_MS = 60_000;

const describeFailure = (error: unknown): string =>
  `the ledger can't be anchored on the chain: ${error instanceof Error ? error.message : ""}`;

/** Stores a certified checkpoint in the contract (anchors it) every `anchorMs`, one at a time. */
export class Anchoring {
  readonly #options: AnchoringOptions;
  readonly #deps: AnchoringDependencies;
  #state: State = { kind: "idle" };
  /** When the delay after the last attempt ends, by the monotonic clock. */
  #pausedUntilMs = 0;
  #problem: string | null = null;

  constructor(options: AnchoringOptions, dependencies: AnchoringDependencies) {
    this.#options = options;
    this.#deps = dependencies;
  }

  /** Why the last attempt failed, or null if it succeeded. */
  get problem(): string | null {
    return this.#problem;
  }

  /** The round whose anchor is being signed, if there is one. */
  get round(): Round | null {
    return this.#state.kind === "signing" ? this.#state.round : null;
  }

  /** Whether the next round should also ask for signatures for the contract. */
  isDue({ head, fold }: LedgerCopy): boolean {
    const { clock, sendAnchor } = this.#deps;
    if (sendAnchor === null || head === null || this.#state.kind !== "idle") return false;
    if (clock.monotonicMs() < this.#pausedUntilMs) return false;
    const { shard, anchor } = fold.state;
    if (clock.nowMs() < (anchor ?? shard).timeMs + this.#options.anchorMs) return false;
    // Do not anchor an idle ledger, whose only new entry is the previous anchor.
    return shard.before + head.size > (anchor?.size ?? 0) + 1;
  }

  /** Call only if `isDue`. */
  begin(round: Round): void {
    this.#state = { kind: "signing", round };
  }

  /**
   * Sends the anchor once it is signed and its checkpoint is served. If it came first, auditors
   * would conclude that the checkpoint is being withheld.
   */
  async send(served: ShardHead | null, options: Options): Promise<void> {
    const { clock, sendAnchor } = this.#deps;
    const { round } = this;
    if (round === null || sendAnchor === null) return;
    const { anchor } = round;
    const isServed = !isLonger(round.head, served);
    const isLate = clock.monotonicMs() > round.beganMs + ROUND_TIMEOUT_MS;
    if ((anchor === null || !isServed) && !isLate) return;
    if (round.certified === null || !isServed) {
      // This is not a failure of anchoring, so the next round may try again at once.
      this.#state = { kind: "idle" };
      return;
    }
    await this.#checkChain(options);
    try {
      if (anchor === null) throw new Error("too few trustees have signed the ledger anchor");
      this.#state = { kind: "sent", anchor, block: await sendAnchor(anchor, options) };
      this.#problem = null;
    } catch (error) {
      this.#state = { kind: "idle" };
      this.#problem = describeFailure(error);
      throw error;
    } finally {
      this.#pausedUntilMs = clock.monotonicMs() + Math.min(RETRY_MS, this.#options.anchorMs);
    }
  }

  /** An outage costs no gas, so it begins no delay: the signed anchor waits for the chain. */
  async #checkChain(options: Options): Promise<void> {
    try {
      await this.#deps.chain.finalizedHead(this.#options.finality, options);
    } catch (error) {
      this.#problem = describeFailure(error);
      throw error;
    }
  }

  /**
   * Returns a candidate ledger entry for the sent anchor once it is final. If a reorg removed it,
   * it is forgotten, and the next checkpoint is anchored.
   */
  async takeFinal(options: Options): Promise<Claim[]> {
    const { chain, anchors, clock } = this.#deps;
    if (this.#state.kind !== "sent") return [];
    const { anchor, block } = this.#state;
    const final = await chain.finalizedHead(this.#options.finality, { ...options, agreed: true });
    if (final === null || final.number < block) return [];
    const { size, root } = await anchors.anchored(options);
    this.#state = { kind: "idle" };
    if (size !== anchor.size || root !== anchor.root) return [];
    return [{ type: "anchor", size, root, timeMs: Math.floor(clock.nowMs()) }];
  }
}
