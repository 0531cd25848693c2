import type { Charter, NodeId, PeerId, PreVote, QuestionName } from "@quorate/core";
import type { PreVoteLink } from "@quorate/core/ports";
import type { TallyView } from "../../shared/tally/tally-view.ts";
import type { Options, Uses } from "../../shared/uses.ts";
import type { Bounds } from "./bounds.ts";
import {
  type Changes,
  decodeMessage,
  encodeMessage,
  type Fetch,
  type LookUp,
  lookUpMaxOf,
} from "./messages.ts";
import { OwnChanges, type Reason } from "./own-changes.ts";
import { PeerConduct } from "./peer-conduct.ts";
import { PeerProgress } from "./peer-progress.ts";
import { type Author, PreVoteCache } from "./pre-vote-cache.ts";
import type { PreVoteHost, PreVotes } from "./pre-votes.ts";
import { Sender } from "./sender.ts";

const HEARTBEAT_MS = 2_000;
/** The name under which a failure of the question store is reported. */
const JOB = "exchanging pre-votes";
const CROWDS = "has more values for questions that are not open here than this node keeps";

export interface ExchangeDependencies extends Uses<"clock" | "problems"> {
  readonly bounds: Bounds;
  readonly link: PreVoteLink;
  readonly view: Pick<TallyView, "bans">;
  /** The current charter. */
  readonly set: () => Charter;
  readonly host: () => PreVoteHost;
}

interface Peer {
  readonly peerId: PeerId;
  readonly author: Author;
  readonly progress: PeerProgress;
  readonly conduct: PeerConduct;
  /** What the host was last told. */
  presence: "disconnected" | "connected" | "online";
}

/**
 * Tells the other trustees this node's pre-votes, and follows theirs. docs/internals/pre-votes.md
 * describes the protocol.
 *
 *     host → own → sender → link → progress, conduct → cache → host
 */
export class PreVoteExchange implements PreVotes {
  readonly #nodeId: NodeId;
  readonly #deps: ExchangeDependencies;
  readonly #own: OwnChanges;
  readonly #sender: Sender;
  readonly #cache: PreVoteCache;
  /** The other trustees of `#charter`, without those that are proven faulty. Empty unless it runs. */
  readonly #peers = new Map<NodeId, Peer>();
  /** Null unless it runs. */
  #charter: Charter | null = null;
  #isStoreFailing = false;

  constructor(nodeId: NodeId, dependencies: ExchangeDependencies) {
    const { bounds, clock, link } = dependencies;
    const own = new OwnChanges(bounds.endedMax);
    const peers = (): Iterable<PeerId> => this.#peers.values().map(({ peerId }) => peerId);
    this.#nodeId = nodeId;
    this.#deps = dependencies;
    this.#own = own;
    this.#sender = new Sender({ clock, link, own, peers, pageMax: bounds.pageMax });
    this.#cache = new PreVoteCache(() =>
      Math.max(bounds.otherNamesMin, bounds.namesMax - own.openCount),
    );
  }

  /** Call it before gossip starts. */
  async run({ signal }: Options): Promise<void> {
    const { clock, link } = this.#deps;
    link.listen({
      onMessage: (from, data) => this.#onMessage(from, data),
      onConnection: (peerId) => this.#onConnection(peerId),
    });
    try {
      while (!signal.aborted) {
        this.#onHeartbeat();
        await clock.sleep(HEARTBEAT_MS, { signal });
      }
    } finally {
      this.#charter = null;
      this.#peers.clear();
      this.#sender.stop();
    }
  }

  publish(preVotes: readonly PreVote[]): void {
    const host = this.#deps.host();
    const nowMs = this.#deps.clock.monotonicMs();
    for (const preVote of preVotes) {
      const { name } = preVote;
      const reason = this.#reasonFor(preVote);
      this.#own.add(preVote, reason, nowMs);
      if (host.isOpen(name)) continue;
      this.#cache.end(name);
      if (reason === "stopped") this.#cancelLookUps(name);
    }
    // The cache did not know that the questions from before this start are open.
    if (!this.#sender.isLoaded)
      this.onAsked(preVotes.map(({ name }) => name).filter((name) => host.isOpen(name)));
    this.#sender.pushSoon();
  }

  onLoaded(): void {
    if (this.#sender.isLoaded) return;
    this.#sender.isLoaded = true;
    this.#sender.push();
  }

  onAsked(names: readonly QuestionName[]): void {
    for (const name of names) this.#cache.open(name);
    for (const peer of this.#peers.values()) {
      if (!hasGaps(peer)) continue;
      for (const name of names)
        if (this.#cache.valueOf(peer.author, name) === undefined) peer.progress.want(name);
      this.#sendRequest(peer);
    }
  }

  onResults(names: readonly QuestionName[]): void {
    for (const name of names) {
      this.#own.delete(name);
      this.#cache.delete(name);
      this.#cancelLookUps(name);
    }
  }

  request(nodeId: NodeId, name: QuestionName): void {
    const peer = this.#peers.get(nodeId);
    if (peer === undefined) return;
    peer.progress.wantOnce(name);
    this.#sendRequest(peer);
  }

  on(name: QuestionName): ReadonlyMap<NodeId, PreVote> {
    return this.#cache.on(name);
  }

  isOnline(nodeId: NodeId): boolean {
    const peer = this.#peers.get(nodeId);
    return peer?.progress.isOnline === true && this.#isAuthor(peer) && this.isConnected(nodeId);
  }

  isConnected(nodeId: NodeId): boolean {
    const { set, link } = this.#deps;
    const trustee = set().byNodeId.get(nodeId);
    return trustee !== undefined && link.isConnected(trustee.peerId);
  }

  pending(after: QuestionName | null, limit: number): ReturnType<PreVotes["pending"]> {
    const { pending } = this.#cache;
    const names = pending.page(after, limit);
    return {
      questions: names.map((name) => ({ name, trustees: this.#cache.waitingOn(name) })),
      total: pending.size,
      isComplete: !this.#peers.values().some((peer) => hasGaps(peer) || isBehind(peer)),
    };
  }

  /** The trustees that misuse the exchange, each with the rest of a sentence that begins with its name. */
  faults(): ReadonlyMap<NodeId, string> {
    const nowMs = this.#deps.clock.monotonicMs();
    const faults = new Map<NodeId, string>();
    for (const [nodeId, { author, conduct }] of this.#peers) {
      const isCrowding = author.hasLost && !this.#cache.hasRoomFor(author);
      const fault = conduct.faultAt(nowMs) ?? (isCrowding ? CROWDS : null);
      if (fault !== null) faults.set(nodeId, fault);
    }
    return faults;
  }

  #reasonFor({ name, value, hasGivenUp }: PreVote): Reason {
    const host = this.#deps.host();
    if (value === null || hasGivenUp) return "stopped";
    if (host.isOpen(name)) return "open";
    return this.#usingStore(() => host.isOverruled(name)) === false ? "agreed" : "overruled";
  }

  #cancelLookUps(name: QuestionName): void {
    for (const { progress } of this.#peers.values()) progress.forget(name);
  }

  #onHeartbeat(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    this.#refreshPeers();
    this.#sender.push();
    this.#own.forgetEnded(nowMs);
    this.#cache.trim();
    for (const peer of this.#peers.values()) {
      const { author, progress, conduct } = peer;
      progress.onHeartbeat();
      this.#notePresence(peer);
      conduct.onHeartbeat(isBehind(peer) && !this.#isStoreFailing, nowMs);
      if (author.hasLost && this.#cache.hasRoomFor(author) && progress.startRescan())
        author.hasLost = false;
      this.#sendRequest(peer);
    }
  }

  #onConnection(peerId: PeerId): void {
    const peer = this.#peerOf(peerId);
    if (peer === undefined) return;
    this.#notePresence(peer);
    this.#sender.announce(peerId);
    peer.progress.dropRequest();
    this.#sendRequest(peer);
  }

  /** @returns the time that the message cost, in ms */
  #onMessage(from: PeerId, data: Uint8Array): number {
    const { clock, set } = this.#deps;
    const peer = this.#peerOf(from);
    if (peer === undefined) return 0;
    const startMs = clock.monotonicMs();
    const message = decodeMessage(data, set());
    let items = 0;
    if (!message.ok) peer.conduct.onMalformed(message.error, startMs);
    else if (message.value.kind !== "changes") items = this.#onRequest(peer, message.value);
    else {
      items = message.value.preVotes.length;
      this.#onChanges(peer, message.value, startMs);
    }
    const estimateMs = peer.conduct.charge(data.length, items, startMs);
    return Math.max(estimateMs, clock.monotonicMs() - startMs);
  }

  /** @returns how many pre-votes were read */
  #onRequest({ peerId }: Peer, request: Fetch | LookUp): number {
    const host = this.#deps.host();
    // An open question that is not offered is not durable yet. It will be pushed.
    const find = (name: QuestionName): PreVote | null =>
      host.isOpen(name) ? null : host.own(name);
    return this.#usingStore(() => this.#sender.answer(peerId, request, find)) ?? 0;
  }

  #onChanges(peer: Peer, changes: Changes, nowMs: number): void {
    const { author, progress, conduct } = peer;
    if (progress.isStale(changes)) return;
    if (progress.mustRestart(changes)) {
      if (!conduct.admitRestart(nowMs)) {
        progress.onDisconnect();
        return this.#notePresence(peer);
      }
      progress.restart(changes);
      this.#cache.clear(author);
      peer.presence = "connected";
      this.#deps.host().onPresence();
    }
    const { preVotes } = changes;
    // After a failure the pre-votes count as missed, and are fetched again.
    if (preVotes.length > 0 && this.#usingStore(() => this.#take(peer, preVotes, nowMs)) === null)
      return;
    progress.note(changes);
    this.#notePresence(peer);
    this.#sendRequest(peer);
  }

  #take({ author, conduct }: Peer, preVotes: readonly PreVote[], nowMs: number): void {
    const host = this.#deps.host();
    const taken: PreVote[] = [];
    const late: PreVote[] = [];
    for (const preVote of preVotes) {
      const { name, value } = preVote;
      if (this.#cache.has(name)) {
        const before = this.#cache.valueOf(author, name);
        if (before !== undefined && before !== value) conduct.onValueChanged(name, nowMs);
        this.#cache.replace(author, preVote);
      } else if (host.isOpen(name)) {
        this.#cache.add(author, preVote, "open");
      } else if (host.hasRecord(name)) {
        // A late value is not kept, so each may be a change.
        conduct.onValueChanged(name, nowMs);
        late.push(preVote);
        continue;
      } else if (!this.#cache.add(author, preVote, host.own(name) === null ? "unasked" : "ended")) {
        continue;
      }
      taken.push(preVote);
    }
    if (taken.length > 0) host.onPreVotes(author.nodeId, taken);
    if (late.length > 0) host.onLateValues(author.nodeId, late);
  }

  #sendRequest({ peerId, progress }: Peer): void {
    const { link, set } = this.#deps;
    const request = progress.takeRequest(lookUpMaxOf(set()));
    if (request !== null) link.send(peerId, encodeMessage(request));
  }

  /** Tells the host if the peer's presence has changed. */
  #notePresence(peer: Peer): void {
    const { host, link } = this.#deps;
    const before = peer.presence;
    if (link.isConnected(peer.peerId)) {
      peer.presence = peer.progress.isOnline ? "online" : "connected";
    } else {
      peer.presence = "disconnected";
      peer.progress.onDisconnect();
    }
    if (peer.presence !== before) host().onPresence();
  }

  /** The trustee whose messages arrive from this peer, unless they are ignored. */
  #peerOf(peerId: PeerId): Peer | undefined {
    const set = this.#deps.set();
    if (this.#charter !== null && this.#charter !== set) this.#refreshPeers();
    const trustee = set.byPeerId.get(peerId);
    const peer = trustee && this.#peers.get(trustee.nodeId);
    return peer !== undefined && this.#isAuthor(peer) ? peer : undefined;
  }

  #isAuthor({ peerId, author }: Peer): boolean {
    const isTrustee = this.#deps.set().byNodeId.get(author.nodeId)?.peerId === peerId;
    return isTrustee && !this.#isProvenFaulty(peerId);
  }

  #isProvenFaulty(peerId: PeerId): boolean {
    return this.#deps.view.bans.get(peerId) === "PROOF";
  }

  #refreshPeers(): void {
    const { set, host } = this.#deps;
    this.#charter = set();
    const gone = [...this.#peers.values()].filter((peer) => !this.#isAuthor(peer));
    for (const { author } of gone) {
      this.#peers.delete(author.nodeId);
      this.#cache.removeAuthor(author);
    }
    for (const { nodeId, peerId } of this.#charter.trustees) {
      const isKnown = nodeId === this.#nodeId || this.#peers.has(nodeId);
      if (isKnown || this.#isProvenFaulty(peerId)) continue;
      this.#peers.set(nodeId, {
        peerId,
        author: this.#cache.addAuthor(nodeId),
        progress: new PeerProgress(),
        conduct: new PeerConduct(),
        presence: "disconnected",
      });
    }
    if (gone.length > 0) host().onPresence();
  }

  /** @returns null if the question store fails, which is reported */
  #usingStore<Result>(work: () => Result): Result | null {
    const { problems } = this.#deps;
    try {
      const result = work();
      this.#isStoreFailing = false;
      problems.advise(JOB, null);
      return result;
    } catch (error) {
      this.#isStoreFailing = true;
      problems.advise(JOB, error);
      return null;
    }
  }
}

/** Whether the cache may lack pre-votes that the peer has sent. */
function hasGaps({ author, progress }: Peer): boolean {
  return author.hasLost || progress.isRescanning;
}

/** Whether the peer is known to have pre-votes that it has not sent yet. */
function isBehind({ progress }: Peer): boolean {
  return progress.isHeard && !progress.isOnline;
}
