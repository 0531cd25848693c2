import { EventEmitter, once } from "node:events";
import { type GossipsubMessage, TopicValidatorResult } from "@chainsafe/libp2p-gossipsub";
import type { Connection, PeerId as Libp2pPeerId } from "@libp2p/interface";
import { LIMITS, type PeerId } from "@quorate/core";
import { findUnservedAddress } from "@quorate/core/connections";
import type {
  AbortOptions,
  Cipher,
  Clock,
  Gossip,
  GossipMessage,
  GossipRefusal,
  GossipRefusalListener,
  GossipStatus,
  GossipValidator,
  GossipVerdict,
  Logger,
  MetricsFactory,
} from "@quorate/core/ports";
import { DirectLink } from "./direct-link.ts";
import { createGossipMetrics } from "./gossip-metrics.ts";
import { peerIdFromSeed, privateKeyFromSeed, toLibp2pPeerId, toPeerId } from "./identity.ts";
import { createNode, type Node, pingAll } from "./libp2p-node.ts";
import { Notices } from "./notices.ts";
import {
  COST_MS,
  checkAddresses,
  dhtProtocol,
  GOSSIP_LIMITS,
  GossipError,
  type GossipOptions,
  SHARES,
  voteTopic,
} from "./options.ts";
import { PacedRequests } from "./paced-requests.ts";
import { PeerClocks } from "./peer-clocks.ts";
import { Connector } from "./peers/connector.ts";
import { parseAddresses } from "./peers/dial.ts";
import { DialBack } from "./peers/dial-back.ts";
import { FrontDoor } from "./peers/front-door.ts";
import { Libp2pPreVoteLink } from "./pre-vote-link.ts";
import { messageOf } from "./router/envelope.ts";
import { BY_FORM, type GuardRules } from "./router/router-guard.ts";
import { RpcReader } from "./router/rpc-reader.ts";
import { WorkBudget } from "./work-budget.ts";

/** Maps Quorate's validation verdicts to libp2p's. */
const RESULTS: Readonly<Record<GossipVerdict, TopicValidatorResult>> = {
  ACCEPT: TopicValidatorResult.Accept,
  DUPLICATE: TopicValidatorResult.Ignore,
  IGNORE: TopicValidatorResult.Ignore,
  REJECT: TopicValidatorResult.Reject,
};

interface GossipDeps {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly metrics?: MetricsFactory | undefined;
  /** Replaces Noise's built-in cipher implementation. */
  readonly cipher?: Cipher | undefined;
}

/**
 * Creates the cluster's gossip over libp2p: TCP, Noise, yamux, GossipSub, circuit relay and a
 * private DHT. It opens no port and dials no peer before `start`.
 * @throws GossipError CONFIG_INVALID for a malformed address.
 */
export function createGossip(options: GossipOptions, deps: GossipDeps): Libp2pGossip {
  return new Libp2pGossip(options, deps);
}

/** @see createGossip */
export class Libp2pGossip implements Gossip {
  readonly localPeerId: PeerId;
  readonly preVoteLink: Libp2pPreVoteLink;
  readonly link: DirectLink;
  /** Carries the status reports of each trustee's observers. */
  readonly notices: Notices;
  /** Carries the status reports of each trustee's watches. */
  readonly watchNotices: Notices;
  /** Carries the documents of questions. */
  readonly documents: PacedRequests;
  readonly #options: GossipOptions;
  readonly #topic: string;
  readonly #clock: Clock;
  readonly #cipher: Cipher | undefined;
  readonly #logger: Logger;
  readonly #metrics: ReturnType<typeof createGossipMetrics> | undefined;
  readonly #connector: Connector;
  readonly #clocks: PeerClocks;
  readonly #door: FrontDoor;
  readonly #reader: RpcReader;
  readonly #forwarded: WorkBudget;
  readonly #changes = new EventEmitter().setMaxListeners(0);
  readonly #banned = new Set<PeerId>();
  readonly #addresses = new Map<PeerId, readonly string[]>();
  readonly #addressesOf = (peer: PeerId): readonly string[] => this.#addresses.get(peer) ?? [];
  #dialBack: DialBack | null = null;
  #authors: ReadonlySet<PeerId> = new Set();
  #validator: GossipValidator = () => "IGNORE";
  #refusedListener: GossipRefusalListener = () => {};
  #node: Node | null = null;
  #starting: Promise<void> | null = null;
  #stopping: Promise<void> | null = null;

  constructor(options: GossipOptions, deps: GossipDeps) {
    this.localPeerId = peerIdFromSeed(options.privateKeySeed);
    checkAddresses("listen", options.listen);
    checkAddresses("announce", options.announce ?? []);
    this.#options = options;
    this.#topic = voteTopic(options.clusterId);
    this.#clock = deps.clock;
    this.#cipher = deps.cipher;
    this.#logger = deps.logger;
    this.preVoteLink = new Libp2pPreVoteLink(options.clusterId, deps.clock);
    this.#door = new FrontDoor((peer) => this.#mayConnect(peer), deps.clock);
    this.link = new DirectLink(options.clusterId, deps.clock, () => this.#refreshPeers());
    this.notices = new Notices(`/quorate/${options.clusterId}/routes/1`, {
      clock: deps.clock,
      admits: (peer) => this.#admits(peer),
    });
    this.watchNotices = new Notices(`/quorate/${options.clusterId}/watches/1`, {
      clock: deps.clock,
      admits: (peer) => this.#admits(peer),
      // This size limit fits 32 watch reports, once the full text of announced calls is removed.
      bytesMax: 64 * 1_024,
    });
    this.documents = new PacedRequests(`/quorate/${options.clusterId}/documents/1`, {
      clock: deps.clock,
      admits: (peer) => this.#admits(peer),
    });
    this.#clocks = new PeerClocks(`/quorate/${options.clusterId}/clock/1`, deps.clock);
    this.#reader = new RpcReader(deps.clock, (ms) => this.#metrics?.paused(ms));
    this.#forwarded = new WorkBudget(SHARES.forwarded, deps.clock);
    this.#metrics =
      deps.metrics &&
      createGossipMetrics(deps.metrics, {
        connections: () => this.#node?.getConnections().length ?? 0,
        meshPeers: () => this.#node?.services.router.mesh.get(this.#topic)?.size ?? 0,
        isDialable: () => this.#dialBack?.isDialable ?? null,
      });
    this.#connector = new Connector({ ...deps, door: this.#door, addressesOf: this.#addressesOf });
  }

  /**
   * @see Gossip.start
   * @throws if a listen address cannot be bound.
   */
  start(options?: AbortOptions): Promise<void> {
    if (this.#stopping !== null)
      return Promise.reject(
        new GossipError("STOPPED", "gossip can't be started again after it was stopped"),
      );
    this.#starting ??= this.#start(options);
    return this.#starting;
  }

  /**
   * Stops gossip within `stopTimeoutMs`, closing connections by force if necessary. @see
   * Gossip.stop
   */
  stop(_options?: AbortOptions): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  setValidator(validator: GossipValidator): void {
    this.#validator = validator;
  }

  setAuthors(authors: readonly PeerId[]): void {
    this.#authors = new Set(authors);
    this.#refreshPeers();
  }

  setAddresses(peer: PeerId, claimed: readonly string[]): void {
    const addresses = parseAddresses(claimed);
    const isKnown = this.#authors.has(peer) || this.link.peers.has(peer);
    if (!isKnown || addresses.join() === this.#addresses.get(peer)?.join()) return;
    this.#addresses.set(peer, addresses);
    // Two nodes that start together learn each other's addresses at the same time. One of them
    // delays its dial, to avoid a second connection.
    this.#connector.nudge(peer, peer < this.localPeerId ? 0 : GOSSIP_LIMITS.yieldMs);
  }

  /**
   * Registers the listener for refused messages. A refusal's `data` points into a network buffer,
   * so the listener must copy it to keep it. @see Gossip.onRefused
   */
  onRefused(listener: GossipRefusalListener): void {
    this.#refusedListener = listener;
  }

  /**
   * @throws GossipError NOT_RUNNING, FRAME_TOO_LARGE, FRAME_EMPTY
   * @see Gossip.publish
   */
  async publish(data: Uint8Array, options?: AbortOptions) {
    options?.signal?.throwIfAborted();
    const node = this.#node;
    if (node === null || this.#stopping !== null)
      throw new GossipError("NOT_RUNNING", "gossip is not running");
    if (data.length === 0)
      throw new GossipError("FRAME_EMPTY", "a gossip frame must have at least one byte");
    if (data.length > LIMITS.voteFrameBytesMax)
      throw new GossipError(
        "FRAME_TOO_LARGE",
        `a gossip frame may have at most ${LIMITS.voteFrameBytesMax} bytes, but got ${data.length}`,
      );
    // Publish a copy, because the router caches the message to serve it again.
    const { recipients } = await node.services.router.publish(this.#topic, new Uint8Array(data));
    this.#metrics?.published();
    return { recipients: recipients.length };
  }

  ban(peer: PeerId): void {
    this.#banned.add(peer);
    this.#refreshPeers();
  }

  unban(peer: PeerId): void {
    this.#banned.delete(peer);
    this.#refreshPeers();
  }

  status(): GossipStatus {
    const node = this.#node;
    const subscribers = this.#subscribers();
    const mesh = node?.services.router.mesh.get(this.#topic);
    const connections = (node?.getConnections() ?? []).flatMap((connection) => {
      const { remotePeer, remoteAddr, direction, timeline, rtt: roundTripMs = null } = connection;
      const peerId = toPeerId(remotePeer);
      if (peerId === null || connection.status !== "open") return [];
      const address = remoteAddr.toString();
      const clockOffsetMs = this.#clocks.offsetMs(connection);
      return [
        { peerId, address, direction, openedAtMs: timeline.open, roundTripMs, clockOffsetMs },
      ];
    });
    return {
      // Computed lazily, because it enumerates the machine's network interfaces and `/ready` does
      // not need it.
      get listening() {
        return node?.getMultiaddrs().map(String) ?? [];
      },
      connections,
      mesh: subscribers.filter((peer) => mesh?.has(peer)),
      subscribers,
    };
  }

  /** @throws GossipError STOPPED if gossip is stopped during the wait. @see Gossip.waitForPeers */
  async waitForPeers(count: number, { signal }: AbortOptions = {}): Promise<void> {
    for (;;) {
      signal?.throwIfAborted();
      if (this.#stopping !== null) throw new GossipError("STOPPED", "gossip was stopped");
      if (this.#node !== null && this.#subscribers().length >= count) return;
      // An abort ends this wait, and the next iteration then throws.
      await once(this.#changes, "change", { signal }).catch(() => {});
    }
  }

  async #start(options?: AbortOptions): Promise<void> {
    options?.signal?.throwIfAborted();
    const node = await createNode({
      privateKey: privateKeyFromSeed(this.#options.privateKeySeed),
      listen: this.#options.listen,
      announce: this.#options.announce ?? [],
      dhtProtocol: dhtProtocol(this.#options.clusterId),
      gater: this.#door.gater(),
      relay: this.#options.relay ?? true,
      clock: this.#clock,
      budget: new WorkBudget(SHARES.services, this.#clock),
      rules: this.#rules(),
      cipher: this.#cipher,
      onBytes: (direction, bytes) => this.#metrics?.transferred(direction, bytes),
    });
    this.#listen(node);
    this.#node = node;
    await this.link.attach(node);
    await this.notices.attach(node);
    await this.watchNotices.attach(node);
    await this.documents.attach(node);
    await this.#clocks.attach(node);
    await this.preVoteLink.attach(node);
    await node.start();
    node.services.router.subscribe(this.#topic);
    this.#connector.start(node);
    this.#dialBack = new DialBack(node, `/quorate/${this.#options.clusterId}/dial-back/1`, {
      clock: this.#clock,
      logger: this.#logger,
      addressesOf: this.#addressesOf,
    });
    await this.#dialBack.start();
    const listening = node.getMultiaddrs().map(String);
    this.#logger.info("gossip started", { peerId: this.localPeerId, listening });
    const unserved = findUnservedAddress(this.#options);
    if (unserved !== null) this.#logger.warn("other trustees may be unable to connect", unserved);
    if (options?.signal?.aborted === true) {
      await this.stop();
      options.signal.throwIfAborted();
    }
  }

  #rules(): GuardRules {
    return {
      topic: this.#topic,
      self: this.localPeerId,
      clock: this.#clock,
      isBanned: (peer) => this.#banned.has(peer),
      isShut: (peer) => !this.#admits(peer),
      isAuthor: (peer) => this.#authors.has(peer),
      read: (peer, stream) => this.#reader.read(peer, stream),
      charge: (peer, workMs) => this.#reader.budget.charge(peer, workMs),
      onRefused: (refusal) => this.#onRefused(refusal),
      onDuplicate: () => this.#metrics?.duplicate(),
    };
  }

  async #stop(): Promise<void> {
    // A start under way must finish first, or it would open a port after the stop.
    await this.#starting?.catch(() => {});
    this.#connector.stop();
    this.#dialBack?.stop();
    this.#changes.emit("change");
    const node = this.#node;
    if (node === null) return;
    const late = Promise.withResolvers<"late">();
    const cancel = this.#clock.schedule(GOSSIP_LIMITS.stopTimeoutMs, () => late.resolve("late"));
    try {
      if ((await Promise.race([node.stop(), late.promise])) === "late") {
        this.#logger.warn("gossip did not close in time, so its connections are aborted");
        for (const connection of node.getConnections()) connection.abort(new Error("stopped"));
      }
    } finally {
      cancel();
      this.#node = null;
    }
    this.#logger.info("gossip stopped", { peerId: this.localPeerId });
  }

  #listen(node: Node): void {
    const { router } = node.services;
    node.addEventListener("peer:connect", ({ detail }) => this.#onPeer(detail, "connect"));
    node.addEventListener("peer:disconnect", ({ detail }) => this.#onPeer(detail, "disconnect"));
    // libp2p adds the connection to its list only after this event, so defer the handler.
    node.addEventListener("connection:open", ({ detail }) =>
      queueMicrotask(() => this.#onConnection(node, detail)),
    );
    router.addEventListener("subscription-change", () => this.#changes.emit("change"));
    // GossipSub opens its outbound stream only once. Without reopening, a peer would receive
    // nothing more after that stream overflowed, or after a direct connection replaced a relayed
    // one.
    const reopenStreams = (): void => {
      for (const connection of node.getConnections().toReversed())
        if (!router.streamsOutbound.has(connection.remotePeer.toString()))
          router.onPeerConnected(connection.remotePeer, connection);
    };
    let heartbeats = 0;
    router.addEventListener("gossipsub:heartbeat", () => {
      if (heartbeats++ % GOSSIP_LIMITS.ping.everyHeartbeats === 0) pingAll(node);
      this.#clocks.compareDue(node);
      this.#changes.emit("change");
      reopenStreams();
    });
    node.addEventListener("connection:close", () => queueMicrotask(reopenStreams));
    router.addEventListener("gossipsub:message", ({ detail }) => this.#onMessage(node, detail));
  }

  #onPeer(id: Libp2pPeerId, event: "connect" | "disconnect"): void {
    const peer = toPeerId(id);
    if (peer === null) return;
    this.#logger.debug(`peer ${event}ed`, { peerId: peer });
  }

  #onRefused(refusal: GossipRefusal): void {
    this.#metrics?.received(BY_FORM.has(refusal.reason) ? "REJECT" : "IGNORE");
    this.#metrics?.refused(refusal.reason);
    this.#refusedListener(refusal);
  }

  #onMessage(node: Node, received: GossipsubMessage): void {
    const report = (verdict: GossipVerdict): void => {
      this.#metrics?.received(verdict);
      if (this.#stopping !== null) return;
      const from = received.propagationSource.toString();
      node.services.router.reportMessageValidationResult(received.msgId, from, RESULTS[verdict]);
    };
    const message = messageOf(received);
    const { author, forwarder, data } = message;
    // Check again, because a ban may have arrived while the signature was being verified.
    if (this.#banned.has(author) || !this.#admits(forwarder)) return report("IGNORE");
    const verdict = this.#validate(message);
    if (verdict !== "ACCEPT") {
      // A node that lags finds every frame recorded already. If it read these slowly, it would
      // never catch up. The validator limits their rate.
      const bytesMs = verdict === "DUPLICATE" ? 0 : data.length * COST_MS.unwantedByte;
      const wasteMs = Math.max(COST_MS.unwanted, bytesMs);
      if (author === forwarder) this.#reader.budget.charge(author, wasteMs);
      return report(verdict);
    }
    // Beyond the author's forwarding budget, the message is still processed locally but is not
    // forwarded. The author sends it to every peer directly anyway.
    const workMs = COST_MS.message + data.length * COST_MS.dataByte;
    report(this.#forwarded.take(author, workMs) ? "ACCEPT" : "IGNORE");
  }

  #validate(message: GossipMessage): GossipVerdict {
    try {
      return this.#validator(message);
    } catch (error) {
      this.#logger.error("gossip validator threw", { error });
      return "IGNORE";
    }
  }

  #admits(peer: PeerId): boolean {
    return this.#authors.has(peer) && !this.#banned.has(peer);
  }

  #mayConnect(peer: PeerId): boolean {
    return this.#admits(peer) || this.link.peers.has(peer);
  }

  /**
   * Keeps only a peer's newest connections, or none if the peer was banned during the handshake.
   */
  #onConnection(node: Node, { remotePeer }: Connection): void {
    const peer = toPeerId(remotePeer);
    const kept = peer !== null && this.#mayConnect(peer) ? GOSSIP_LIMITS.connectionsPerPeerMax : 0;
    for (const connection of node.getConnections(remotePeer).toReversed().slice(kept))
      connection.abort(new Error("the peer is not admitted, or has too many connections"));
  }

  /** Dials the admitted trustees and the direct link's peers, and disconnects all others. */
  #refreshPeers(): void {
    const self = this.localPeerId;
    const others = [...this.#authors].filter((peer) => peer !== self && this.#admits(peer));
    // Dial gossip peers only once this node is an admitted trustee itself, because they would
    // refuse it before that.
    this.#connector.setTargets(
      new Set([...(this.#admits(self) ? others : []), ...this.link.peers]),
    );
    const node = this.#node;
    if (node === null) return;
    for (const peer of node.getPeers().map(toPeerId)) {
      if (peer === null || this.#admits(peer)) continue;
      // Remove the peer from the mesh first, so that nothing more is forwarded to it.
      for (const mesh of node.services.router.mesh.values()) mesh.delete(peer);
      if (this.#mayConnect(peer)) continue;
      // Abort rather than close, because a graceful close would wait for the peer.
      for (const one of this.#connectionsOf(peer)) one.abort(new Error("the peer is not admitted"));
    }
    this.#changes.emit("change");
  }

  #connectionsOf(peer: PeerId): readonly Connection[] {
    return this.#node?.getConnections(toLibp2pPeerId(peer)) ?? [];
  }

  /**
   * The peers that a publish reaches: those that subscribe to the topic and have an open stream.
   */
  #subscribers(): PeerId[] {
    if (this.#node === null) return [];
    const { router } = this.#node.services;
    const peers = router.getSubscribers(this.#topic).flatMap((id) => toPeerId(id) ?? []);
    return peers.filter((peer) => this.#admits(peer) && router.streamsOutbound.has(peer));
  }
}
