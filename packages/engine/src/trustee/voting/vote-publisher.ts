import {
  type Charter,
  encodeFrame,
  FRAME_OVERHEAD_BYTES,
  frameBytesOf,
  LIMITS,
  type NodeId,
  signOwnVotes,
  type TxId,
  type Value,
  type VerifiedVote,
  type Vote,
} from "@quorate/core";
import type { NodeUses } from "../uses.ts";
import type { BoundVote, MaySign, QueuedVote, VoteRequest } from "./may-sign.ts";
import { MovingAverage } from "../../shared/util/moving-average.ts";
import { type OwnVoteDependencies, ownVote } from "./own-votes.ts";
import { liveTrustees, ownerOf } from "./rendezvous.ts";
import type { TallyView } from "../../shared/tally/tally-view.ts";
import type { CastOutcome } from "../receipts/refusal.ts";

export interface PublisherOptions {
  readonly nodeId: NodeId;
  /** How long a local vote waits for others to share its signature, in ms. */
  readonly windowMs: number;
  /**
   * Minimum time between two partly filled frames (gossip messages of votes) of a busy node, in ms.
   * Gossip's cost is per message, so under load votes share messages. On an idle node a vote waits
   * only `windowMs`.
   */
  readonly intervalMs: number;
  /** Maximum votes per frame (gossip message), which has one signature. 1 turns batching off. */
  readonly frameVotesMax: number;
}

export interface PublisherDependencies
  extends OwnVoteDependencies,
    NodeUses<"clock" | "metrics" | "gossip" | "spans"> {
  /** The current charter. */
  readonly set: () => Charter;
  readonly view: TallyView;
  readonly maySign: MaySign;
  readonly record: (vote: VerifiedVote) => Promise<CastOutcome>;
}

/**
 * The interval between gossip messages is this multiple of the measured timer lateness, which
 * indicates CPU load. With five trustees, 4 keeps gossip to a fraction of a CPU core.
 */
const LATENESS_FACTOR = 4;
/** Maximum interval between gossip messages, as a multiple of the configured `intervalMs`. */
const INTERVALS_MAX = 8;

interface Signing {
  readonly vote: Vote;
  readonly resolve: (outcome: CastOutcome) => void;
}

interface UnderWay {
  readonly value: Value;
  readonly outcome: Promise<CastOutcome>;
}

/**
 * Signs and publishes this trustee's votes. Votes that arrive together share one signature and one
 * gossip message, because gossip's cost is per message. It signs only what `MaySign` has bound.
 */
export class VotePublisher {
  readonly #options: PublisherOptions;
  readonly #deps: PublisherDependencies;
  /** Votes whose outcome is not known yet. Finished votes are kept only in the journal. */
  readonly #underWay = new Map<TxId, UnderWay>();
  #waiting: QueuedVote[] = [];
  #cancelTimer: (() => void) | null = null;
  readonly #latenessMs = new MovingAverage();
  #publishing = false;
  #isUrgent = false;
  #busyUntilMs = Number.NEGATIVE_INFINITY;
  #lastFlush: Promise<void> = Promise.resolve();

  constructor(options: PublisherOptions, dependencies: PublisherDependencies) {
    this.#options = options;
    this.#deps = dependencies;
  }

  /**
   * Casts this trustee's vote. Idempotent: repeating the value gives the same outcome, and
   * publishes the vote again if it was refused before.
   */
  async cast(request: VoteRequest): Promise<CastOutcome> {
    const { maySign } = this.#deps;
    const { txId, value } = request;
    let judgement = maySign.judge(request, this.#underWay.get(txId)?.value);
    while (judgement === "readStore") {
      const stored = await maySign.readStore(txId);
      judgement = maySign.judge(request, this.#underWay.get(txId)?.value, stored);
    }
    if (judgement !== "sign") return judgement;
    return await (this.#underWay.get(txId)?.outcome ?? this.#enqueue(txId, value));
  }

  /**
   * Casts a vote from the journal again if its id is open under the same charter and lacks the
   * vote. If the charter differs, the client must ask again.
   */
  onView(touched: Iterable<TxId>): void {
    const { view, journal, maySign } = this.#deps;
    if (maySign.isStopped) return;
    for (const txId of touched) {
      const underWay = this.#underWay.get(txId);
      if (underWay !== undefined && this.#isDissent(txId, underWay.value)) this.#hurry();
      if (view.status(txId) !== "COLLECTING" || underWay || this.#stands(txId)) continue;
      const earlier = journal.get(txId);
      if (earlier === undefined || earlier.epoch !== view.record(txId)?.epoch) continue;
      // The others may have corrected their values since, so a question's own rules repeat its vote.
      if (maySign.belongsToQuestion(txId)) continue;
      const set = maySign.charterOf(txId);
      if (set.epoch === earlier.epoch) void this.#enqueue(txId, earlier.value, set);
    }
  }

  /** Whether the vote stored in this trustee's name is genuine, and under the id's charter. */
  #stands(txId: TxId): boolean {
    const { view } = this.#deps;
    const stored = view.votes(txId).get(this.#options.nodeId);
    if (stored === undefined || stored.vote.epoch !== view.record(txId)?.epoch) return false;
    return ownVote(stored, this.#deps) !== undefined;
  }

  #enqueue(txId: TxId, value: Value, onlyUnder?: Charter): Promise<CastOutcome> {
    this.#deps.metrics.votesReceived.inc({ source: "local" });
    this.#deps.spans?.cast(txId);
    const { promise: outcome, resolve } = Promise.withResolvers<CastOutcome>();
    this.#waiting.push({ txId, value, onlyUnder, resolve });
    this.#underWay.set(txId, { value, outcome });
    void outcome.then(() => this.#underWay.delete(txId));
    if (this.#isDissent(txId, value)) this.#hurry();
    else this.#arm();
    return outcome;
  }

  #isDissent(txId: TxId, value: Value): boolean {
    const { view, set } = this.#deps;
    return view.isDissent({ txId, nodeId: this.#options.nodeId, value }, set().threshold);
  }

  /** Publishes at once, because dissent must not wait for the next scheduled gossip message. */
  #hurry(): void {
    this.#isUrgent = this.#waiting.length > 0;
    this.#flushNow();
  }

  /** Publishes the waiting votes, and accepts no more. */
  async stop(): Promise<void> {
    this.#deps.maySign.stop();
    this.#flushNow();
    while (this.#publishing) await this.#lastFlush;
  }

  #flushNow(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#flush();
  }

  #arm(): void {
    if (this.#waiting.length >= this.#options.frameVotesMax) return this.#flushNow();
    if (this.#cancelTimer !== null) return;
    const { clock } = this.#deps;
    const { intervalMs } = this;
    // Busy nodes publish at the same moments of the wall clock, so that the votes on an id arrive together.
    const isBusy = clock.monotonicMs() < this.#busyUntilMs;
    const delayMs = isBusy ? intervalMs - (clock.nowMs() % intervalMs) : this.#options.windowMs;
    const dueMs = clock.monotonicMs() + delayMs;
    this.#cancelTimer = clock.schedule(delayMs, () => {
      // Weight samples by the interval's length. Long intervals give few samples, so latency would
      // otherwise stay high for a minute after an overload.
      this.#latenessMs.add(clock.monotonicMs() - dueMs, intervalMs / this.#options.intervalMs || 1);
      this.#cancelTimer = null;
      this.#flush();
    });
  }

  /**
   * The current time between two gossip messages of this node's votes. It grows with the number of
   * trustees, and when late timers indicate a busy CPU. It changes in powers of two, so that nodes
   * with different intervals still share publishing times.
   */
  get intervalMs(): number {
    return this.#intervalMsAt(this.#latenessMs.value);
  }

  #intervalMsAt(latenessMs: number): number {
    const { intervalMs } = this.#options;
    const { trustees, rules } = this.#deps.set();
    // Each trustee's frame goes to every other trustee. Scale by the number of these links,
    // relative to the 20 of five trustees.
    const forPeers = (trustees.length * (trustees.length - 1)) / 20;
    const forLoad = (Math.max(1, forPeers) * LATENESS_FACTOR * latenessMs) / (intervalMs || 1);
    const times = 2 ** Math.ceil(Math.log2(Math.max(1, forPeers, forLoad)));
    return Math.min(intervalMs * Math.min(times, INTERVALS_MAX), rules.deadlineMs / 4);
  }

  /**
   * Publishes the waiting votes, one flush at a time. Votes that arrive during a journal sync share
   * the next sync, so a slow disk leads to larger frames instead of a growing queue.
   */
  #flush(): void {
    if (this.#publishing || this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#publishing = true;
    this.#isUrgent = false;
    // For one or two votes, ignore the CPU load. A longer interval would only add latency, with
    // little to batch.
    const busyMs = waiting.length > 2 ? this.intervalMs : this.#intervalMsAt(0);
    this.#busyUntilMs = this.#deps.clock.monotonicMs() + busyMs;
    this.#lastFlush = this.#publishAll(waiting).finally(() => {
      this.#publishing = false;
      if (this.#deps.maySign.isStopped || this.#isUrgent) this.#flush();
      else if (this.#waiting.length > 0) this.#arm();
    });
  }

  async #publishAll(queued: readonly QueuedVote[]): Promise<void> {
    this.#sign(await this.#deps.maySign.bind(queued));
  }

  #sign(waiting: readonly BoundVote[]): void {
    const { nodeId } = this.#options;
    const issuedAtMs = Math.floor(this.#deps.clock.nowMs());
    // All votes of a frame must have the same epoch. Several epochs are in use only after a change
    // of charter.
    for (const [set, some] of Map.groupBy(waiting, (one) => one.set)) {
      const { fingerprint: charter, epoch } = set;
      const signing = some.map((one): Signing => {
        const vote = { charter, epoch, txId: one.txId, value: one.value, nodeId, issuedAtMs };
        return { vote, resolve: (outcome) => this.#settle(vote, outcome, one) };
      });
      // Group the votes by the node that will commit them to etcd. It stores them together, and
      // adjacent votes share most of their Merkle proofs.
      const live = liveTrustees(set, this.#deps.view);
      for (const frame of this.#split(signing)) {
        const byOwner = Map.groupBy(frame, ({ vote }) => ownerOf(vote.txId, live));
        this.#publish([...byOwner.values()].flat(), set);
      }
    }
  }

  /**
   * Resolves a vote's outcome. If the id has just opened under another epoch, signs the same value
   * again for that epoch.
   */
  #settle(vote: Vote, outcome: CastOutcome, waiting: QueuedVote): void {
    if (outcome.kind !== "WRONG_EPOCH") return waiting.resolve(outcome);
    const set = waiting.onlyUnder ?? this.#deps.maySign.charterOf(vote.txId);
    if (set.epoch === vote.epoch && waiting.onlyUnder === undefined)
      void this.#signAsStored(vote, waiting);
    else this.#signAgain(vote, set, waiting);
  }

  /**
   * Reads the id's charter from the store and signs again. The view lacks ids that were decided
   * before this node started, perhaps under an earlier charter.
   */
  async #signAsStored(refused: Vote, waiting: QueuedVote): Promise<void> {
    const read = await this.#deps.store.read(refused.txId).catch(() => null);
    if (read === null) return waiting.resolve({ kind: "WRONG_EPOCH" });
    const set = this.#deps.maySign.charterOf(refused.txId, read.snapshot);
    this.#signAgain(refused, set, { ...waiting, onlyUnder: set });
  }

  #signAgain(refused: Vote, set: Charter, waiting: QueuedVote): void {
    if (set.epoch !== refused.epoch && this.#deps.maySign.mayRepeatUnder(set)) {
      this.#waiting.push(waiting);
      this.#arm();
    } else waiting.resolve({ kind: "WRONG_EPOCH" });
  }

  #split(waiting: readonly Signing[]): readonly (readonly Signing[])[] {
    const frames: Signing[][] = [];
    let frame: Signing[] = [];
    let sizeBytes = FRAME_OVERHEAD_BYTES;
    for (const item of waiting) {
      const bytes = frameBytesOf(item.vote);
      const full = frame.length >= this.#options.frameVotesMax;
      if (frame.length > 0 && (full || sizeBytes + bytes > LIMITS.voteFrameBytesMax)) {
        frames.push(frame);
        frame = [];
        sizeBytes = FRAME_OVERHEAD_BYTES;
      }
      frame.push(item);
      sizeBytes += bytes;
    }
    if (frame.length > 0) frames.push(frame);
    return frames;
  }

  #publish(waiting: readonly Signing[], set: Charter): void {
    const { signer, verify, gossip, logger, metrics, spans } = this.#deps;
    const votes = waiting.map((w) => w.vote);
    const checkingAtMs = spans?.now() ?? 0;
    const frame = signOwnVotes(votes, set, (message) => signer.sign(message), verify);
    if (!frame.ok) {
      // The trustee set changed between the request and now.
      logger.error("this node's own votes fail verification", { reason: frame.error.code });
      for (const w of waiting) w.resolve({ kind: "UNKNOWN_TRUSTEE" });
      return;
    }
    metrics.framesPublished.inc({});
    spans?.published(frame.value.votes, checkingAtMs);
    for (const [i, vote] of frame.value.votes.entries()) {
      const resolve = waiting[i]?.resolve;
      void this.#deps.record(vote).then((outcome) => resolve?.(outcome));
    }
    gossip.publish(encodeFrame(frame.value)).catch((error: unknown) => {
      // The vote is in this node's own queue and will be recorded from there.
      logger.warn("votes could not be gossiped to the other nodes; this node still records them", {
        error,
        votes: votes.length,
      });
    });
  }
}
