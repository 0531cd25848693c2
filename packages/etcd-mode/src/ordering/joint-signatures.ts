import {
  fieldsOf,
  type NodeId,
  nullable,
  type PeerId,
  parseBytes32,
  parsedBy,
  parseJson,
  parseSignature,
  type ReadBy,
  type Trustee,
  textLike,
  utf8,
} from "@quorate/core";
import type {
  AbortOptions,
  ChangeSet,
  CheckpointExchange,
  PeerLink,
  SignatureAnswers,
} from "@quorate/core/ports";
import { liveTrustees, type NodeUses, ownerOf } from "@quorate/engine";
import { LEDGER, SignatureAllowances, type Subject } from "./signature-allowances.ts";

export interface JointDependencies extends NodeUses<"clock" | "config" | "logger" | "view"> {
  readonly link: Pick<PeerLink, "listen" | "send" | "isConnected">;
  readonly store: Pick<SignatureAnswers, "answer">;
  /** Undefined if this node takes no part in the ledger. The other nodes then write their own replies. */
  readonly replies: Pick<CheckpointExchange, "reply"> | undefined;
}

/** In a smaller cluster the revisions cost little, and are not worth the delay. */
const TRUSTEES_MIN = 20;
/** How long an owner gathers signatures for one revision, in ms. */
const GATHER_MS = 100;
/** Maximum signatures of one trustee in that revision. A node signs up to eight batches at once. */
const GATHERED_MAX = 16;
/** How long a node waits for etcd to show its signature, before it writes it itself, in ms. */
const OWNER_MS = 2_000;
/** For how long it then passes nothing to that owner, in ms. */
const BYPASS_MS = 60_000;
/** A reply with one cosignature has about 700 characters. A longer one is written directly. */
const REPLY_CHARS_MAX = 2_000;
/** It holds such a reply as JSON. A longer message is not parsed. */
const MESSAGE_BYTES_MAX = 2 * REPLY_CHARS_MAX;
/** The processing time charged for a message, in ms. It allows a peer 250 messages a second. */
const MESSAGE_MS = 1;

/** A message between nodes. It names no signer, because a trustee can pass on only its own. */
const readMessage = fieldsOf({
  answer: nullable(
    fieldsOf({ batchId: parsedBy(parseBytes32), signature: parsedBy(parseSignature) }),
  ),
  reply: nullable(textLike(new RegExp(`^[^]{1,${REPLY_CHARS_MAX}}$`), "a reply")),
});
type Message = ReadBy<typeof readMessage>;

/** A signature that an owner has received, and until when its sender waits for it. */
interface Gathered {
  readonly message: Message;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

/** One of this node's signatures, which it has passed to an owner. */
interface Passed {
  readonly subject: Subject;
  /** The signature or reply, as etcd must show it. */
  readonly text: string;
  /** Resolves to whether the signature needs no further write. */
  readonly done: PromiseWithResolvers<boolean>;
}

/**
 * Lets one node write all trustees' signatures on a batch or a checkpoint. Every process's watch pays
 * for each revision, so N revisions for N signatures cost a large cluster N² events.
 *
 * A batch has an owner, as an id has. Each node sends its signature to that owner, which writes those
 * that arrive together under their usual keys. A node that does not see its signature in etcd writes
 * it itself. So a faulty owner, or one that runs an older release, causes only a delay.
 */
export class JointSignatures {
  readonly #nodeId: NodeId;
  readonly #deps: JointDependencies;
  readonly #passed = new Set<Passed>();
  readonly #gathered = new Map<Trustee, Gathered[]>();
  /** Limits what this node writes for others, who may have lost their own access to etcd. */
  readonly #writable = new SignatureAllowances();
  /** The same limit on what this node passes, so that it never waits for a write that the owner refuses. */
  readonly #passable = new SignatureAllowances();
  /** Until when each owner is bypassed, by the monotonic clock. */
  readonly #bypassedUntilMs = new Map<NodeId, number>();
  #cancelGathering: (() => void) | null = null;
  #isStopped = false;

  /** Call it before gossip starts. */
  constructor(nodeId: NodeId, dependencies: JointDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    dependencies.link.listen(
      async (from, data) => this.#onMessage(from, data),
      () => {},
    );
  }

  /** Resolves once etcd has the signature, or its batch is withdrawn. */
  readonly answer: SignatureAnswers["answer"] = async (batchId, signer, signature, options) => {
    // Under the previous charter, this trustee may sign with another key than the owner assumes.
    const isCurrent = this.#deps.config().set.byNodeId.get(this.#nodeId)?.evmAddress === signer;
    const message = { answer: { batchId, signature }, reply: null };
    if (isCurrent && (await this.#pass(batchId, signature, message, options))) return;
    await this.#deps.store.answer(batchId, signer, signature, options);
  };

  readonly reply: CheckpointExchange["reply"] = async (nodeId, text, options) => {
    const isShort = text.length <= REPLY_CHARS_MAX;
    if (isShort && (await this.#pass(LEDGER, text, { answer: null, reply: text }, options))) return;
    await this.#deps.replies?.reply(nodeId, text, options);
  };

  /** Call with every change set of the node's watch. */
  onChanges({ changes }: ChangeSet): void {
    if (!this.#isOn) return;
    for (const allowances of [this.#writable, this.#passable]) allowances.onChanges(changes);
    const own = this.#deps.config().set.byNodeId.get(this.#nodeId);
    for (const change of changes)
      if (change.kind === "signature" && change.signer === own?.evmAddress)
        this.#noteDone(change.batchId, change.signature);
      else if (change.kind === "ledger" && change.nodeId === this.#nodeId)
        this.#noteDone(LEDGER, change.text);
      else if (change.kind === "batch" && change.batch === null) this.#noteDone(change.id, null);
  }

  /** Drops the other trustees' signatures, which they then write themselves. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelGathering?.();
  }

  get #isOn(): boolean {
    return this.#deps.config().set.trustees.length >= TRUSTEES_MIN && !this.#isStopped;
  }

  /** @param text null if any signature on the subject is no longer needed */
  #noteDone(subject: Subject, text: string | null): void {
    for (const passed of this.#passed)
      if (passed.subject === subject && (text ?? passed.text) === passed.text)
        passed.done.resolve(true);
  }

  /** @returns false if the caller must write the signature itself */
  async #pass(
    subject: Subject,
    text: string,
    message: Message,
    { signal }: AbortOptions = {},
  ): Promise<boolean> {
    const { clock, link } = this.#deps;
    const owner = this.#ownerOf(subject);
    if (owner === null || signal?.aborted) return false;
    if (!this.#passable.take(subject, this.#nodeId)) return false;
    const passed = { subject, text, done: Promise.withResolvers<boolean>() };
    const giveUp = (): void => passed.done.resolve(false);
    const cancelTimer = clock.schedule(OWNER_MS, giveUp);
    signal?.addEventListener("abort", giveUp);
    this.#passed.add(passed);
    if (owner.nodeId === this.#nodeId) this.#gather(owner.peerId, message);
    else link.send(owner.peerId, utf8(JSON.stringify(message)));
    const isDone = await passed.done.promise;
    this.#passed.delete(passed);
    signal?.removeEventListener("abort", giveUp);
    cancelTimer();
    if (!isDone) this.#bypassedUntilMs.set(owner.nodeId, clock.monotonicMs() + BYPASS_MS);
    return isDone;
  }

  /** The trustee that writes the signatures on this subject. Null if this node writes its own. */
  #ownerOf(subject: Subject): Trustee | null {
    const { config, view, link, clock } = this.#deps;
    const { set } = config();
    if (!this.#isOn) return null;
    const live = liveTrustees(set, view);
    const nodeId = live[ownerOf(subject, live)];
    const owner = nodeId && set.byNodeId.get(nodeId);
    if (!owner || !live.includes(this.#nodeId)) return null;
    const isBypassed = clock.monotonicMs() < (this.#bypassedUntilMs.get(owner.nodeId) ?? 0);
    const isReachable = owner.nodeId === this.#nodeId || link.isConnected(owner.peerId);
    return isReachable && !isBypassed ? owner : null;
  }

  /** @returns the processing time to charge the peer, in ms */
  #onMessage(from: PeerId, data: Uint8Array): number {
    if (data.length > MESSAGE_BYTES_MAX) return (MESSAGE_MS * data.length) / MESSAGE_BYTES_MAX;
    const message = parseJson(Buffer.from(data).toString(), "the message", readMessage);
    if (message.ok) this.#gather(from, message.value);
    return MESSAGE_MS;
  }

  #gather(from: PeerId, message: Message): void {
    const { config, view, clock } = this.#deps;
    const trustee = config().set.byPeerId.get(from);
    const isLive = view.presence.has(from) && !view.bans.has(from);
    if (trustee === undefined || !isLive || !this.#isOn) return;
    const gathered = this.#gathered.getOrInsert(trustee, []);
    if (gathered.length < GATHERED_MAX)
      gathered.push({ message, untilMs: clock.monotonicMs() + OWNER_MS });
    this.#cancelGathering ??= clock.schedule(GATHER_MS, () => this.#writeAll());
  }

  /**
   * The store writes the signatures of one tick in one revision. One that has no request yet waits,
   * because this node's watch may be behind its sender's.
   */
  #writeAll(): void {
    const { clock, logger } = this.#deps;
    const writes: Promise<void>[] = [];
    for (const [trustee, gathered] of this.#gathered) {
      const waiting: Gathered[] = [];
      for (const one of gathered) {
        const write = this.#write(trustee, one.message);
        if (write !== null) writes.push(write);
        else if (clock.monotonicMs() < one.untilMs) waiting.push(one);
      }
      if (waiting.length > 0) this.#gathered.set(trustee, waiting);
      else this.#gathered.delete(trustee);
    }
    this.#cancelGathering =
      this.#gathered.size > 0 ? clock.schedule(GATHER_MS, () => this.#writeAll()) : null;
    Promise.all(writes).catch((error: unknown) =>
      logger.debug("the trustees' signatures were not written, so each writes its own", { error }),
    );
  }

  /** Null if this node has seen no request that the signature could answer. */
  #write({ nodeId, evmAddress }: Trustee, { answer, reply }: Message): Promise<void> | null {
    const { store, replies } = this.#deps;
    if (!this.#writable.take(answer?.batchId ?? LEDGER, nodeId)) return null;
    if (answer !== null) return store.answer(answer.batchId, evmAddress, answer.signature);
    return reply !== null && replies ? replies.reply(nodeId, reply) : null;
  }
}
