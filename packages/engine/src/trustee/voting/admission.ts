import {
  allFitValueBits,
  type Charter,
  decodeFrame,
  type EnvelopeJson,
  type Epoch,
  envelopeSigningBytes,
  LIMITS,
  type NodeId,
  type OpenedFrame,
  openFrame,
  type PeerId,
  publicKeyOf,
  type RefusalReason,
  readFrame,
  type TxId,
  toBase64,
  unwrap,
  type Value,
  type ValueBits,
  type VerifiedVote,
  type Vote,
  valueBitsOf,
  verifyOpenedFrame,
} from "@quorate/core";
import type {
  GossipEnvelope,
  GossipMessage,
  GossipVerdict,
  StandaloneViolation,
} from "@quorate/core/ports";
import { LRUCache } from "lru-cache";
import { provenOffence } from "../../shared/evidence/verify-violation.ts";
import { forgetOldest } from "../../shared/util/lru.ts";
import { TokenBucket } from "../../shared/util/token-bucket.ts";
import type { RefusalSink } from "../receipts/refusal.ts";
import type { NodeUses } from "../uses.ts";
import type { LoneTransactions } from "./lone-transactions.ts";

/**
 * Why a message was not admitted. A closed set, because it is a metric label. A duplicate is not a
 * refusal, since its vote was already accepted.
 */
export type AdmissionReason = RefusalReason | "duplicate";

export interface AdmissionDependencies
  extends NodeUses<"clock" | "verify" | "view" | "metrics" | "spans"> {
  /** Whether a peer may publish: a current trustee, or a trustee of an id that is still open. */
  readonly isAuthor: (peer: PeerId) => boolean;
  /** Whether the cluster used an id before its migration. */
  readonly isOld?: (txId: TxId) => boolean;
  readonly sets: () => ReadonlyMap<Epoch, Charter>;
  readonly receipts: RefusalSink;
  /** Queues a verified vote. Returns false if the queue is full. */
  readonly offer: (vote: VerifiedVote) => boolean;
  /**
   * Called for a bad vote signature inside a validly signed envelope. Only the envelope's author is
   * blamed.
   */
  readonly onBadSignature: (entry: StandaloneViolation) => void;
  /**
   * Called with genuine votes that are refused (stale, over quota, or from a trustee banned for a
   * minority vote). Two that conflict still prove a double vote.
   */
  readonly onRefusedVote: (vote: VerifiedVote) => void;
  /** Called once for each gossip message from which a vote was offered to the queue. */
  readonly onOffered?: ((nodeId: NodeId) => void) | undefined;
  readonly lone: Pick<LoneTransactions, "allows" | "take">;
}

type Refuse = (verdict: "IGNORE" | "REJECT", reason: AdmissionReason) => GossipVerdict;

/** A successfully decoded frame (a gossip message with a batch of votes). */
interface Heard {
  readonly opened: OpenedFrame;
  readonly stale: boolean;
  /** When the gossip message arrived, for tracing. */
  readonly heardAtMs: number;
}

/** The accepted votes on one id. */
interface Accepted {
  readonly first: Vote;
  readonly byVoter: Map<NodeId, Vote>;
}

/** The rate limits of one author. */
interface Allowance {
  readonly votes: TokenBucket;
  /**
   * Rate limit on votes in gossip messages that only open new ids beyond the author's quota (see
   * `LoneTransactions`).
   */
  readonly held: TokenBucket;
  /** Limits stale votes, which are useful only as evidence. */
  readonly stale: TokenBucket;
}

/**
 * Validates gossip before it is forwarded, cheapest check first: author, ban, rate, format,
 * duplicates and quota, then hashes and the signature.
 */
export class Admission {
  readonly #deps: AdmissionDependencies;
  /**
   * The accepted votes by id, one per trustee. The same vote with a new time or sequence number is
   * a duplicate.
   */
  readonly #seen = new Map<TxId, Accepted>();
  /** Rate limits for each pair of forwarder and author. */
  readonly #passed = new LRUCache<string, TokenBucket>({
    max: 10 * LIMITS.authorAllowancesMax,
    memoMethod: () => new TokenBucket(LIMITS.authorVotes, this.#deps.clock.monotonicMs()),
  });
  readonly #allowances = new LRUCache<PeerId, Allowance>({
    max: LIMITS.authorAllowancesMax,
    memoMethod: () => ({
      votes: new TokenBucket(LIMITS.authorVotes, this.#deps.clock.monotonicMs()),
      held: new TokenBucket(LIMITS.authorSpareVotes, this.#deps.clock.monotonicMs()),
      stale: new TokenBucket(LIMITS.authorSpareVotes, this.#deps.clock.monotonicMs()),
    }),
  });

  constructor(dependencies: AdmissionDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Call with the ids that have changed in the tally cache. Forgets votes that the tally cache now
   * holds, and those of ids that have left etcd, which may be voted on again.
   */
  onView(touched: Iterable<TxId>): void {
    const { view } = this.#deps;
    for (const txId of touched) {
      const accepted = this.#seen.get(txId);
      if (accepted === undefined) continue;
      const stored = view.votes(txId);
      const isStored = (vote: Vote): boolean => stored.get(vote.nodeId)?.vote.value === vote.value;
      if (view.status(txId) === null || accepted.byVoter.values().every(isStored))
        this.#seen.delete(txId);
    }
  }

  /** Returns the verdict that decides whether this node forwards the message. */
  validate(message: GossipMessage): GossipVerdict {
    const { view, isAuthor, clock, lone } = this.#deps;
    const { author } = message;
    const heardAtMs = this.#deps.spans?.now() ?? 0;
    // IGNORE, not REJECT: an unknown author may be a trustee of an epoch that this node does not
    // know yet.
    if (!isAuthor(author)) return this.#refuse("IGNORE", "author_not_trustee", message);
    if (view.bans.has(author)) return this.#refuse("IGNORE", "author_banned", message);
    const allowance = this.#allowances.memo(author);
    const nowMs = clock.monotonicMs();
    const frame = decodeFrame(message.data);
    const cost = Math.max(LIMITS.frameCostVotesMin, frame.ok ? frame.value.leaves.length : 0);
    // Limit by forwarder too, so that a peer that replays old messages can't exhaust their author's
    // rate limit.
    if (!this.#passed.memo(`${message.forwarder} ${author}`).take(cost, nowMs))
      return this.#refuse("IGNORE", "rate_limited", message);
    // REJECT a frame that does not decode within its limits.
    const read = frame.ok ? readFrame(frame.value) : frame;
    if (!frame.ok || !read.ok) return this.#refuse("REJECT", "malformed", message);
    const votes = read.value;
    // REJECT a value wider than the cluster allows. It is not a valid vote, so it is not evidence
    // either.
    if (!allFitValueBits(votes, this.#valueBits()))
      return this.#refuse("REJECT", "malformed", message);
    const refuse: Refuse = (verdict, reason) => this.#refuse(verdict, reason, message, votes);
    if (votes.every((vote) => this.#isRepeated(vote))) return refuse("IGNORE", "duplicate");
    // No honest node votes on an id from before the migration, so dropping the whole frame loses no
    // honest vote.
    if (votes.some(({ txId }) => this.#deps.isOld?.(txId))) return refuse("IGNORE", "archived");
    // A stale vote does not count, but it can be evidence, so a few are still verified.
    const timeMs = clock.nowMs();
    const stale = votes.some((v) => Math.abs(timeMs - v.issuedAtMs) > LIMITS.clockSkewRejectedMs);
    if (stale && !allowance.stale.take(cost, nowMs)) return refuse("IGNORE", "stale");
    const isBeyond = !stale && !votes.some((vote) => !this.#isRepeated(vote) && lone.allows(vote));
    if (isBeyond && !allowance.held.take(votes.length, nowMs)) return refuse("IGNORE", "quota");
    // A frame over the author's rate limit is neither verified nor forwarded.
    if (!stale && !allowance.votes.take(cost, nowMs)) return refuse("IGNORE", "rate_limited");
    const opened = unwrap(openFrame(frame.value, read));
    const heard = { opened, stale, heardAtMs };
    return this.#checkSignature(message, heard, refuse);
  }

  /** The width of values. It is the same in all of a cluster's charters. */
  #valueBits(): ValueBits {
    const [charter] = this.#deps.sets().values();
    return valueBitsOf(charter ?? {});
  }

  #isRepeated(vote: Vote): boolean {
    const { txId, nodeId, value, epoch, charter } = vote;
    // A vote under an unknown charter is never a duplicate, so that it is refused with a signed
    // refusal receipt.
    if (this.#deps.sets().get(epoch)?.fingerprint !== charter) return false;
    if (this.#deps.view.votes(txId).get(nodeId)?.vote.value === value) return true;
    const taken = this.#seen.get(txId)?.byVoter.get(nodeId);
    return taken?.value === value && taken.epoch === epoch;
  }

  #checkSignature(message: GossipMessage, heard: Heard, refuse: Refuse): GossipVerdict {
    const { verify, view, sets, spans } = this.#deps;
    const { opened, stale } = heard;
    const checkingAtMs = spans?.now() ?? 0;
    const named = opened.votes[0]?.vote;
    const trustees = named === undefined ? undefined : sets().get(named.epoch);
    if (named === undefined || trustees === undefined) return refuse("IGNORE", "wrong_epoch");
    if (named.charter !== trustees.fingerprint) return refuse("IGNORE", "wrong_cluster");
    const trustee = trustees.byNodeId.get(named.nodeId);
    if (trustee === undefined) return refuse("IGNORE", "unknown_trustee");
    const banned = view.bans.get(trustee.peerId);
    if (banned === "PROOF") return refuse("IGNORE", "trustee_banned");
    const verified = verifyOpenedFrame(opened, trustees, verify);
    if (!verified.ok) {
      if (verified.error.code !== "BAD_SIGNATURE") return refuse("IGNORE", "wrong_cluster");
      this.#blameAuthor(message, named);
      return refuse("REJECT", "bad_signature");
    }
    if (banned !== undefined || stale) {
      for (const vote of verified.value) this.#deps.onRefusedVote(vote);
      return refuse("IGNORE", banned !== undefined ? "trustee_banned" : "stale");
    }
    const reason = this.#take(verified.value);
    if (reason !== "quota") this.#deps.onOffered?.(named.nodeId);
    const accepted = reason === null;
    spans?.heard(verified.value, { ...heard, author: message.author, checkingAtMs, accepted });
    return accepted ? "ACCEPT" : refuse("IGNORE", reason);
  }

  /**
   * Accepts as many of the votes as possible.
   * @returns why the frame is not forwarded, or null if it is
   */
  #take(votes: readonly VerifiedVote[]): "quota" | "queue_full" | null {
    const { metrics, lone, offer, onRefusedVote } = this.#deps;
    let held = 0;
    let isFull = false;
    metrics.votesReceived.inc({ source: "gossip" }, votes.length);
    for (const verified of votes) {
      const { vote } = verified;
      const accepted = this.#seen.get(vote.txId);
      if (accepted !== undefined) internFields(vote, accepted.first);
      if (!lone.take(verified)) {
        held++;
        onRefusedVote(verified);
      } else if (!offer(verified)) isFull = true;
      else if (accepted !== undefined) accepted.byVoter.set(vote.nodeId, vote);
      else this.#seen.set(vote.txId, { first: vote, byVoter: new Map([[vote.nodeId, vote]]) });
    }
    forgetOldest(this.#seen);
    return isFull ? "queue_full" : held === votes.length ? "quota" : null;
  }

  /**
   * Accuses the author of a frame with a bad vote signature. The envelope's signature proves who
   * published it.
   */
  #blameAuthor(message: GossipMessage, named: Vote): void {
    if (!this.#isSealed(message)) return;
    const { author: peerId, envelope } = message;
    const who = { txId: named.txId, peerId, nodeId: this.#nameOf(peerId, named.epoch) };
    const evidence = { type: "INVALID_SIGNATURE", envelope: envelopeJson(envelope) } as const;
    this.#deps.onBadSignature(provenOffence(who, evidence, this.#deps.clock.nowMs()));
  }

  /**
   * Verifies the gossip envelope's signature. The network layer's check is not enough: it may be
   * skipped, or use a different library than the one that later verifies the evidence.
   */
  #isSealed({ author, envelope }: GossipMessage): boolean {
    const key = publicKeyOf(author);
    const signed = envelopeSigningBytes(envelope);
    return key !== null && this.#deps.verify(key, signed, envelope.signature);
  }

  /**
   * The author's name in the vote's epoch, or else in the newest epoch that includes the author.
   */
  #nameOf(author: PeerId, epoch: Epoch): NodeId | null {
    const sets = this.#deps.sets();
    const own = sets.get(epoch)?.byPeerId.get(author);
    const others = [...sets.values()].map((set) => set.byPeerId.get(author));
    return (own ?? others.findLast((t) => t !== undefined))?.nodeId ?? null;
  }

  #refuse(
    verdict: "IGNORE" | "REJECT",
    reason: AdmissionReason,
    { data, author, forwarder }: GossipMessage,
    votes: readonly Vote[] = [],
  ): GossipVerdict {
    this.#deps.metrics.votesRejected.inc({ reason });
    if (reason === "duplicate") return verdict;
    const [named] = votes;
    const txId = votes.length === 1 ? (named?.txId ?? null) : null;
    const voter = named?.nodeId ?? null;
    this.#deps.receipts.refuse({ reason, bytes: data, txId, voter, author, forwarder });
    return verdict;
  }
}

/**
 * Makes a vote reuse the id and value objects of an earlier vote, where they are equal. That
 * reduces garbage, and speeds up map lookups.
 */
function internFields(vote: { txId: TxId; value: Value }, first: Vote): void {
  vote.txId = first.txId;
  if (vote.value === first.value) vote.value = first.value;
}

function envelopeJson(envelope: GossipEnvelope): EnvelopeJson {
  return {
    from: toBase64(envelope.from),
    data: toBase64(envelope.data),
    seqno: toBase64(envelope.sequenceNumber),
    topic: envelope.topic,
    signature: toBase64(envelope.signature),
  };
}
