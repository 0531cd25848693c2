import { bytes32Of, type PeerId } from "@quorate/core";
import type { Anchor, VoteSigner } from "@quorate/core/ports";
import {
  CheckpointPace,
  cosignCheckpoint,
  type HealthDependencies,
  headIn,
  isLonger,
  LedgerCopy,
  LedgerHealth,
  originOf,
  Round,
  readText,
  Shard,
  type ShardHead,
} from "@quorate/ledger";
import { formatCheckpoint, formatNote } from "@quorate/ledger/tlog";
import type { Tell } from "../peers/notes.ts";
import { ReplicatedLedger, type ReplicatedLedgerDependencies } from "../replicated/ledger.ts";

export interface LogLedgerDependencies extends HealthDependencies, ReplicatedLedgerDependencies {
  readonly self: PeerId;
  readonly signer: VoteSigner;
  readonly tell: Tell;
}

/**
 * Timeout for collecting a quorum of cosignatures on a checkpoint, in ms. After it a failure is
 * reported, and a newer checkpoint may replace this one.
 */
const ROUND_MS = 5_000;

/**
 * Extends the replicated ledger with node-local work: collecting cosignatures for this node's
 * checkpoint, and cosigning the peers' checkpoints.
 */
export class LogLedger extends ReplicatedLedger {
  readonly health: LedgerHealth;
  readonly #deps: LogLedgerDependencies;
  /** Each trustee's newest unanswered request for a cosignature. */
  readonly #asked = new Map<PeerId, ShardHead>();
  readonly #pace = new CheckpointPace();
  #round: Round | null = null;
  #certifyDueMs = Infinity;
  #isHurried = false;

  private constructor(copy: LedgerCopy, dependencies: LogLedgerDependencies) {
    super(copy, dependencies);
    this.#deps = dependencies;
    this.health = new LedgerHealth(dependencies);
  }

  static async load(dependencies: LogLedgerDependencies): Promise<LogLedger> {
    const copy = await LedgerCopy.load(dependencies.store.state.ledger, dependencies);
    return new LogLedger(copy, dependencies);
  }

  override async reload(): Promise<void> {
    await super.reload();
    this.#round = null;
  }

  /**
   * The certified checkpoint that this node serves, in the form of an anchor. Null while the
   * current shard has none.
   */
  async certifiedAnchor(): Promise<Anchor | null> {
    const head = headIn((await readText(this.#deps.store.state.ledger, "checkpoint", {})) ?? "");
    const { fold } = this.copy;
    if (fold.isEmpty || head?.year !== fold.state.shard.year) return null;
    return { size: fold.state.shard.before + head.size, root: bytes32Of(head.root) };
  }

  /**
   * Compares an anchor with this node's ledger. It returns "unknown" if the anchor is outside the
   * stored entries of the current shard.
   */
  async compare(anchor: Anchor): Promise<"included" | "different" | "unknown"> {
    const { head, fold } = this.copy;
    if (head === null || head.year !== fold.state.shard.year) return "unknown";
    const size = anchor.size - fold.state.shard.before;
    if (size < 1 || size > head.size) return "unknown";
    const root = await new Shard(this.#deps.store.state.ledger, head, {}).rootAt(size);
    return bytes32Of(root) === anchor.root ? "included" : "different";
  }

  /** When a postponed checkpoint is due, on the monotonic clock. Infinity if there is none. */
  get certifyDueMs(): number {
    return this.#certifyDueMs;
  }

  /**
   * Lets the next checkpoint bypass the rate limit on checkpoints. Call it when a trustee prepares
   * to anchor the ledger in the contract, because an audit of this node fails while the contract
   * has anchored more entries than the node serves.
   */
  hurry(): void {
    this.#isHurried = true;
  }

  /**
   * Requests cosignatures, and answers the pending requests that this node has caught up with. Call
   * it after `save`, at `certifyDueMs`, and every few seconds.
   */
  async certify(): Promise<void> {
    const { copy } = this;
    const { clock, self, tell } = this.#deps;
    const round = this.#round;
    const isLate = round?.certified === null && clock.monotonicMs() - round.beganMs > ROUND_MS;
    if (isLate) this.health.fail(round.progress);
    const isFree = round === null || round.certified !== null || isLate;
    this.#certifyDueMs = Infinity;
    if (isFree && copy.head !== null && isLonger(copy.head, round?.head ?? null)) {
      if (this.#isHurried || clock.monotonicMs() >= this.#pace.dueMs) this.#beginRound();
      else this.#certifyDueMs = this.#pace.dueMs;
    }
    if (this.#round?.certified === null) {
      tell(null, { kind: "checkpoint", note: this.#round.request(null).checkpoint });
      this.#asked.set(self, this.#round.head);
    }
    for (const peer of Array.from(this.#asked.keys())) await this.#cosign(peer);
  }

  #beginRound(): void {
    const chain = { domain: this.#deps.domain };
    this.#round = new Round(this.copy, false, { ...this.#deps, logSigner: this.logSigner, chain });
    this.#pace.take(this.#round.beganMs);
    this.#isHurried = false;
  }

  async onCheckpoint(from: PeerId, note: string): Promise<void> {
    const head = headIn(note);
    if (head !== null) this.#asked.set(from, head);
    await this.#cosign(from);
  }

  async #cosign(peer: PeerId): Promise<void> {
    const { self, signer, clock, tell } = this.#deps;
    const { copy } = this;
    const head = this.#asked.get(peer);
    if (head === undefined || isLonger(head, copy.head)) return;
    this.#asked.delete(peer);
    const { charter } = copy.fold;
    const { shard } = copy.fold.state;
    const own = charter?.byPeerId.get(self);
    if (!charter || !own || !(await copy.includes(head))) return;
    const text = formatCheckpoint({ ...head, origin: originOf({ ...shard, year: head.year }) });
    const signature = cosignCheckpoint(text, own, charter, { signer, clock });
    const note = formatNote({ text, signatures: [signature] });
    if (peer === self) await this.onCosignature(self, note);
    else tell(peer, { kind: "cosignature", note });
  }

  async onCosignature(from: PeerId, checkpoint: string): Promise<void> {
    const round = this.#round;
    const trustee = this.copy.fold.charter?.byPeerId.get(from);
    if (round?.certified !== null || trustee === undefined) return;
    round.take(trustee.nodeId, { checkpoint, certified: null, anchor: null, rollCall: null });
    if (round.certified === null) return;
    await this.copy.publish(round.certified);
    this.health.succeed();
  }
}
