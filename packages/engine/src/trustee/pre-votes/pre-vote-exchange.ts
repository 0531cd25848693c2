import type { Charter, NodeId, PeerId, PreVote, QuestionName } from "@quorate/core";
import type { PreVoteLink } from "@quorate/core/ports";
import type { Options } from "../../shared/uses.ts";
import type { NodeUses } from "../uses.ts";
import {
  type Changes,
  decodeMessage,
  encodeMessage,
  type Fetch,
  type LookUp,
  PAGE_MAX,
} from "./messages.ts";
import { OwnChanges, type Page, type Reason } from "./own-changes.ts";
import { LOOK_UP_MAX, PeerProgress } from "./peer-progress.ts";
import { type Author, PreVoteCache } from "./pre-vote-cache.ts";
import type { PreVoteHost, PreVotes } from "./pre-votes.ts";

const HEARTBEAT_MS = 2_000;
/** A few pushes in a row go at once, as an idle question needs. Under load there is one per interval. */
const PUSHES = { burst: 8, intervalMs: 25 };
const JOB = "exchanging pre-votes";

const BOUNDS = { namesMax: 120_000, endedMax: 10_000, pageMax: PAGE_MAX };

export interface ExchangeDependencies
  extends NodeUses<"clock" | "logger" | "problems" | "config" | "view"> {
  readonly link: PreVoteLink;
  readonly host: () => PreVoteHost;
}

interface Peer {
  readonly peerId: PeerId;
  readonly author: Author;
  readonly progress: PeerProgress;
  /** What the host was last told. */
  presence: "disconnected" | "connected" | "online";
}

/** Tells the other trustees this node's pre-votes, and follows theirs. See docs/internals/pre-votes.md. */
export class PreVoteExchange implements PreVotes {
  readonly #nodeId: NodeId;
  readonly #deps: ExchangeDependencies;
  readonly #own = new OwnChanges(BOUNDS.endedMax);
  readonly #cache = new PreVoteCache(BOUNDS.namesMax);
  /** The other trustees of `#charter`, without those that are proven faulty. */
  readonly #peers = new Map<NodeId, Peer>();
  #charter: Charter | null = null;
  #isRunning = false;
  #isLoaded = false;
  /** The number up to which own changes were pushed. */
  #pushed = 0;
  /** When the pushes so far are paid off, at one per interval. */
  #paidAtMs = -Infinity;
  #cancelPush: (() => void) | null = null;

  constructor(nodeId: NodeId, dependencies: ExchangeDependencies) {
    this.#nodeId = nodeId;
    this.#deps = dependencies;
  }

  /** Call it before gossip starts. */
  async run({ signal }: Options): Promise<void> {
    const { clock, link } = this.#deps;
    link.listen({
      onMessage: (from, data) => this.#onMessage(from, data),
      onConnection: (peerId) => this.#onConnection(peerId),
    });
    this.#isRunning = true;
    try {
      while (!signal.aborted) {
        this.#onHeartbeat();
        await clock.sleep(HEARTBEAT_MS, { signal });
      }
    } finally {
      this.#isRunning = false;
      this.#cancelPush?.();
    }
  }

  publish(preVotes: readonly PreVote[]): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const open: QuestionName[] = [];
    for (const preVote of preVotes) {
      const { name } = preVote;
      this.#own.add(preVote, this.#reasonFor(preVote), nowMs);
      if (this.#deps.host().isOpen(name)) open.push(name);
      else this.#cache.end(name);
    }
    // Questions from before this start are open only now.
    if (!this.#isLoaded) this.onAsked(open);
    this.#pushSoon();
  }

  onLoaded(): void {
    this.#isLoaded = true;
    this.#push();
  }

  onAsked(names: readonly QuestionName[]): void {
    for (const name of names) this.#cache.open(name);
    for (const peer of this.#peers.values()) {
      if (!peer.author.isIncomplete) continue;
      for (const name of names)
        if (this.#cache.bodyOf(peer.author, name) === undefined) peer.progress.want(name);
      this.#sendRequest(peer);
    }
  }

  onReopened(names: readonly QuestionName[]): void {
    for (const name of names) this.#cache.open(name);
    for (const peer of this.#peers.values()) {
      for (const name of names) peer.progress.want(name);
      this.#sendRequest(peer);
    }
  }

  onResults(names: readonly QuestionName[]): void {
    for (const name of names) {
      this.#own.delete(name);
      this.#cache.delete(name);
      for (const { progress } of this.#peers.values()) progress.forget(name);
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
    const { config, link } = this.#deps;
    const trustee = config().set.byNodeId.get(nodeId);
    return trustee !== undefined && link.isConnected(trustee.peerId);
  }

  pending(after: QuestionName | null, limit: number): ReturnType<PreVotes["pending"]> {
    const { pending } = this.#cache;
    const names = pending.page(after, limit);
    return {
      questions: names.map((name) => ({ name, trustees: this.#cache.waitingOn(name) })),
      total: pending.size,
      isComplete: this.#peers.values().every(({ author }) => !author.isIncomplete),
    };
  }

  #reasonFor({ name, value, hasGivenUp }: PreVote): Reason {
    const host = this.#deps.host();
    if (value === null || hasGivenUp) return "ended";
    if (host.isOpen(name)) return "open";
    return this.#reading(() => host.isOverruled(name)) === false ? "ended" : "overruled";
  }

  /** @returns null if the store fails */
  #reading<T>(work: () => T): T | null {
    const { problems } = this.#deps;
    try {
      const result = work();
      problems.advise(JOB, null);
      return result;
    } catch (error) {
      problems.advise(JOB, error);
      return null;
    }
  }

  #pushSoon(): void {
    const { clock } = this.#deps;
    if (this.#cancelPush !== null || this.#pushed === this.#own.head) return;
    const waitMs = this.#paidAtMs - clock.monotonicMs() - PUSHES.burst * PUSHES.intervalMs;
    if (waitMs <= 0) this.#push();
    else this.#cancelPush = clock.schedule(Math.ceil(waitMs), () => this.#push());
  }

  /** Sends every peer the first page of the new changes, which may be empty. A peer fetches the rest. */
  #push(): void {
    const { clock, link } = this.#deps;
    const nowMs = clock.monotonicMs();
    const after = this.#pushed;
    this.#cancelPush?.();
    this.#cancelPush = null;
    this.#pushed = this.#own.head;
    if (!this.#isRunning) return;
    this.#paidAtMs = Math.max(this.#paidAtMs, nowMs) + PUSHES.intervalMs;
    const data = this.#encode(after, this.#own.pageAfter(after, BOUNDS.pageMax), 0);
    for (const { peerId } of this.#peers.values()) link.send(peerId, data);
  }

  #encode(after: number, page: Page, answers: number): Uint8Array {
    const { head, forgotten } = this.#own;
    const own = { series: this.#deps.link.startId, isLoaded: this.#isLoaded, head, forgotten };
    return encodeMessage({ kind: "changes", ...own, ...page, after, answers });
  }

  #onHeartbeat(): void {
    this.#refreshPeers();
    this.#own.forgetEnded(this.#deps.clock.monotonicMs(), this.#pushed);
    this.#push();
    for (const peer of this.#peers.values()) {
      peer.progress.onHeartbeat();
      this.#notePresence(peer);
      this.#sendRequest(peer);
    }
  }

  #onConnection(peerId: PeerId): void {
    const peer = this.#peerOf(peerId);
    if (peer === undefined) return;
    this.#notePresence(peer);
    this.#sendPage(peer, this.#pushed, 0);
  }

  #onMessage(from: PeerId, data: Uint8Array): number {
    const { clock, config } = this.#deps;
    const peer = this.#peerOf(from);
    if (peer === undefined) return 0;
    const startMs = clock.monotonicMs();
    const decoded = decodeMessage(data, config().set);
    if (!decoded.ok) return 1;
    const message = decoded.value;
    if (message.kind === "changes") this.#onChanges(peer, message);
    else this.#onRequest(peer, message);
    return clock.monotonicMs() - startMs;
  }

  #onRequest(peer: Peer, request: Fetch | LookUp): void {
    const { link, host } = this.#deps;
    const { head } = this.#own;
    if (request.series !== link.startId) return this.#sendPage(peer, this.#pushed, 0);
    if (request.kind === "fetch")
      return this.#sendPage(peer, Math.min(request.after, head), request.id);
    // The answer fits only if the peer has all earlier changes.
    if (this.#pushed < head) this.#push();
    const names = request.names.slice(0, LOOK_UP_MAX);
    // An open question that is not offered yet is not durable yet. It will be pushed.
    const find = (name: QuestionName): PreVote | null =>
      this.#own.get(name) ?? (host().isOpen(name) ? null : host().own(name));
    const preVotes = this.#reading(() => names.flatMap((name) => find(name) ?? []));
    if (preVotes !== null)
      link.send(peer.peerId, this.#encode(head, { through: head, preVotes }, request.id));
  }

  #sendPage({ peerId }: Peer, after: number, answers: number): void {
    const page = this.#own.pageAfter(after, BOUNDS.pageMax);
    this.#deps.link.send(peerId, this.#encode(after, page, answers));
  }

  #onChanges(peer: Peer, changes: Changes): void {
    const { author, progress } = peer;
    const host = this.#deps.host();
    if (progress.mustRestart(changes)) {
      progress.restart(changes);
      this.#cache.clear(author);
      this.#notePresence(peer, true);
    }
    const hasNews = changes.preVotes.length > 0 && progress.fits(changes);
    const storeAll = (): void => {
      const news = changes.preVotes.filter((preVote) => this.#store(author, preVote));
      if (news.length > 0) host.onPreVotes(author.nodeId, news);
    };
    // After a failure the page is fetched again.
    if (!hasNews || this.#reading(storeAll) !== null) progress.note(changes);
    this.#notePresence(peer);
    this.#sendRequest(peer);
  }

  /** @returns whether the host must hear of the pre-vote */
  #store(author: Author, preVote: PreVote): boolean {
    const { name } = preVote;
    const host = this.#deps.host();
    if (this.#cache.has(name)) this.#cache.replace(author, preVote);
    else if (host.isOpen(name)) this.#cache.add(author, preVote, "open");
    else if (host.hasRecord(name)) return true;
    else this.#cache.add(author, preVote, host.own(name) === null ? "unasked" : "ended");
    return this.#cache.has(name);
  }

  #sendRequest({ peerId, progress }: Peer): void {
    const request = this.#isRunning ? progress.takeRequest() : null;
    if (request !== null) this.#deps.link.send(peerId, encodeMessage(request));
  }

  #notePresence(peer: Peer, isNews = false): void {
    const { host, link } = this.#deps;
    const before = peer.presence;
    if (link.isConnected(peer.peerId))
      peer.presence = peer.progress.isOnline ? "online" : "connected";
    else {
      peer.presence = "disconnected";
      peer.progress.onDisconnect();
    }
    if (isNews || peer.presence !== before) host().onPresence();
  }

  /** The trustee whose messages arrive from this peer, unless they are ignored. */
  #peerOf(peerId: PeerId): Peer | undefined {
    const { set } = this.#deps.config();
    if (!this.#isRunning) return undefined;
    if (set !== this.#charter) this.#refreshPeers();
    const trustee = set.byPeerId.get(peerId);
    const peer = trustee && this.#peers.get(trustee.nodeId);
    return peer !== undefined && this.#isAuthor(peer) ? peer : undefined;
  }

  #isAuthor({ peerId, author }: Peer): boolean {
    const isTrustee = this.#deps.config().set.byNodeId.get(author.nodeId)?.peerId === peerId;
    return isTrustee && !this.#isFaulty(peerId);
  }

  #isFaulty(peerId: PeerId): boolean {
    return this.#deps.view.bans.get(peerId) === "PROOF";
  }

  #refreshPeers(): void {
    const { config, host } = this.#deps;
    this.#charter = config().set;
    const gone = [...this.#peers.values()].filter((peer) => !this.#isAuthor(peer));
    for (const { author } of gone) {
      this.#peers.delete(author.nodeId);
      this.#cache.removeAuthor(author);
    }
    for (const { nodeId, peerId } of this.#charter.trustees) {
      if (nodeId === this.#nodeId || this.#peers.has(nodeId) || this.#isFaulty(peerId)) continue;
      const author = this.#cache.addAuthor(nodeId);
      const progress = new PeerProgress();
      this.#peers.set(nodeId, { peerId, author, progress, presence: "disconnected" });
    }
    if (gone.length > 0) host().onPresence();
  }
}
