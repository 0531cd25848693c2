import {
  assert,
  bytesToHex,
  envelopeSigningBytes,
  hash,
  LIMITS,
  type PeerId,
  peerIdBytesOf,
} from "@quorate/core";
import type {
  AbortOptions,
  Clock,
  Gossip,
  GossipEnvelope,
  GossipMessage,
  GossipRefusalListener,
  GossipStatus,
  GossipValidator,
  GossipVerdict,
} from "@quorate/core/ports";
import type { TestNode } from "./builders.ts";
import { MemoryPreVoteLink } from "./memory-pre-vote-link.ts";
import { Changes } from "./stand-in.ts";

const TOPIC = "quorate/test/votes";

/** What happens to one message on one link. */
export interface GossipFault {
  /** It never arrives. */
  readonly drop?: boolean;
  /** Latency of the link, in ms; differing ones reorder. */
  readonly delayMs?: number;
  /** Delivered so many more times. The real network's duplicate cache would hold most of these back. */
  readonly repeat?: number;
}

interface Link {
  readonly author: PeerId;
  readonly from: PeerId;
  readonly to: PeerId;
}

interface MemoryNetworkOptions {
  /** Asked for each message and link; null for no fault. */
  readonly fault?: (link: Link) => GossipFault | null;
  /** Asked in place of `fault` for each message with pre-votes. Those are never repeated. */
  readonly preVoteFault?: (link: Link) => GossipFault | null;
  /** Whether two peers have a link at all; each pair does when absent. Must be symmetric. */
  readonly linked?: (one: PeerId, other: PeerId) => boolean;
  /**
   * Whether peers pass on what their validator accepts, each message once, and hold back
   * what comes again, as a mesh does. When false, messages go only straight to the
   * author's own neighbours.
   */
  readonly forwards?: boolean;
  /** Called with each verdict, before the message is passed on. */
  readonly onVerdict?: (delivery: GossipDelivery, message: GossipMessage) => void;
}

/** One verdict that a validator gave. */
export interface GossipDelivery extends Link {
  readonly verdict: GossipVerdict;
}

/**
 * A gossip network in memory: every started peer is linked with every other, and
 * messages go straight from author to receivers, unless the options say otherwise.
 * Deterministic under a simulated clock.
 */
export class MemoryNetwork {
  readonly clock: Clock;
  readonly options: MemoryNetworkOptions;
  /** Those that run. */
  readonly peers = new Map<PeerId, MemoryGossip>();
  /** Of who is connected with whom. */
  readonly changes = new Changes();
  /** How many peers have been created. */
  starts = 0;
  #sequence = 0n;

  constructor(dependencies: { readonly clock: Clock }, options: MemoryNetworkOptions = {}) {
    this.clock = dependencies.clock;
    this.options = options;
  }

  /** Peers with which this one has a connection: both are up, and each admits the other. */
  neighbours(of: MemoryGossip): readonly MemoryGossip[] {
    return [...this.peers.values()].filter((peer) => this.areNeighbours(of, peer));
  }

  /** @param peer must be one that runs */
  areNeighbours(of: MemoryGossip, peer: MemoryGossip): boolean {
    const own = of.localPeerId;
    const other = peer.localPeerId;
    if (peer === of || this.peers.get(own) !== of) return false;
    return (this.options.linked?.(own, other) ?? true) && of.admits(other) && peer.admits(own);
  }

  /** Tells the peers of new and closed connections. Call it when `linked` answers differently. */
  reconnect(): void {
    for (const peer of this.peers.values()) peer.preVoteLink.reconnect();
    this.changes.note();
  }

  /** A message in an author's name, with a new sequence number and a signature that verifies. */
  seal({ signer }: TestNode, data: Uint8Array, number?: Uint8Array): GossipEnvelope {
    const sequenceNumber = number ?? new Uint8Array(8);
    if (number === undefined) new DataView(sequenceNumber.buffer).setBigUint64(0, ++this.#sequence);
    const from = peerIdBytesOf(signer.publicKey);
    // A copy, because the publisher may use its bytes for something else at once.
    const unsigned = { from, data: Uint8Array.from(data), sequenceNumber, topic: TOPIC };
    return { ...unsigned, signature: signer.sign(envelopeSigningBytes(unsigned)) };
  }

  /** Delivers over one link, as its fault says. */
  carry(message: GossipMessage, to: MemoryGossip): void {
    const link = { author: message.author, from: message.forwarder, to: to.localPeerId };
    const { drop = false, delayMs = 0, repeat = 0 } = this.options.fault?.(link) ?? {};
    if (drop) return;
    for (let i = 0; i <= repeat; i++)
      this.clock.schedule(delayMs, () => {
        // The connection may have gone while the message was on its way.
        const sender = this.peers.get(message.forwarder);
        if (sender !== undefined && this.neighbours(sender).includes(to)) to.receive(message, link);
      });
  }
}

export type Enter = (work: () => void) => void;

/** One peer's gossip over a `MemoryNetwork`. */
export class MemoryGossip implements Gossip {
  readonly localPeerId: PeerId;
  readonly preVoteLink: MemoryPreVoteLink;
  readonly banned: Set<PeerId> = new Set();
  readonly #node: TestNode;
  readonly #network: MemoryNetwork;
  readonly #seen = new Set<string>();
  readonly #enter: Enter;
  #startedAtMs = 0;
  #validator: GossipValidator = () => "IGNORE";
  #authors: ReadonlySet<PeerId> | null = null;
  #refusedListener: GossipRefusalListener = () => {};
  #state: "new" | "started" | "stopped" = "new";

  /** @param enter runs what comes from the network in the peer's process: now, later, or never */
  constructor(node: TestNode, network: MemoryNetwork, { enter }: { readonly enter?: Enter } = {}) {
    this.#enter = enter ?? ((work) => work());
    this.localPeerId = node.peerId;
    this.#node = node;
    this.#network = network;
    this.preVoteLink = new MemoryPreVoteLink(this, network, this.#enter);
  }

  async start({ signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted();
    assert(this.#state !== "stopped", "a stopped gossip is not started again");
    if (this.#state === "started") return;
    this.#state = "started";
    this.#startedAtMs = this.#network.clock.nowMs();
    this.#network.peers.set(this.localPeerId, this);
    this.#network.reconnect();
  }

  async stop(): Promise<void> {
    this.crash();
  }

  /** Ends it at once, as the end of its process does. */
  crash(): void {
    this.#state = "stopped";
    const { peers } = this.#network;
    if (peers.get(this.localPeerId) === this) peers.delete(this.localPeerId);
    this.#network.reconnect();
  }

  setValidator(validator: GossipValidator): void {
    this.#validator = validator;
  }

  setAuthors(authors: readonly PeerId[]): void {
    this.#authors = new Set(authors);
    this.#network.reconnect();
  }

  /** Peers in memory reach each other without addresses. */
  setAddresses(_peer: PeerId, _addresses: readonly string[]): void {}

  /** A peer that never names authors, as a test's attacker, admits everybody. */
  admits(peer: PeerId): boolean {
    return !this.banned.has(peer) && (this.#authors?.has(peer) ?? true);
  }

  onRefused(listener: GossipRefusalListener): void {
    this.#refusedListener = listener;
  }

  async publish(data: Uint8Array, { signal }: AbortOptions = {}) {
    const bytesMax = LIMITS.voteFrameBytesMax;
    signal?.throwIfAborted();
    assert(this.isRunning, "gossip must be started to publish");
    assert(data.length > 0 && data.length <= bytesMax, `a frame has 1 to ${bytesMax} bytes`);
    return { recipients: this.#pass(this.localPeerId, this.#network.seal(this.#node, data)) };
  }

  /** Publishes to some neighbours only, and passes nothing on to the others: what no honest peer does. */
  publishTo(peers: ReadonlySet<PeerId>, data: Uint8Array): void {
    this.#pass(this.localPeerId, this.#network.seal(this.#node, data), peers);
  }

  /** Sends a message to the neighbours but its author. @returns to how many */
  #pass(author: PeerId, envelope: GossipEnvelope, only?: ReadonlySet<PeerId>): number {
    const { topic, data } = envelope;
    const message = { topic, data, author, forwarder: this.localPeerId, envelope };
    const neighbours = this.#network.neighbours(this);
    const to = neighbours.filter(({ localPeerId: id }) => id !== author && (only?.has(id) ?? true));
    for (const peer of to) this.#network.carry(message, peer);
    return to.length;
  }

  get isRunning(): boolean {
    return this.#state === "started";
  }

  /** What the network does at a delivery. */
  receive(message: GossipMessage, link: Link): void {
    const { author, forwarder, data, envelope } = message;
    const { forwards = false, onVerdict } = this.#network.options;
    this.#enter(() => {
      // A ban also keeps out what the peer wrote and another delivers.
      if (!this.admits(author)) {
        const reason = this.banned.has(author) ? "author_banned" : "unknown_author";
        return this.#refusedListener({ reason, claimedAuthor: author, forwarder, data });
      }
      if (forwards) {
        // The network's own message id, which leaves the author out.
        const id = bytesToHex(hash(envelope.data, envelope.sequenceNumber));
        if (this.#seen.has(id)) return;
        this.#seen.add(id);
      }
      void this.#verdictOn(message).then((verdict) => {
        onVerdict?.({ ...link, verdict }, message);
        if (forwards && verdict === "ACCEPT") this.#pass(author, envelope);
      });
    });
  }

  /** A validator that throws ignores the message. */
  async #verdictOn(message: GossipMessage): Promise<GossipVerdict> {
    try {
      return this.#validator(message);
    } catch {
      return "IGNORE";
    }
  }

  ban(peer: PeerId): void {
    this.banned.add(peer);
    this.#network.reconnect();
  }

  unban(peer: PeerId): void {
    this.banned.delete(peer);
    this.#network.reconnect();
  }

  status(): GossipStatus {
    const neighbours = this.#network.neighbours(this);
    const peers = neighbours.map((peer) => peer.localPeerId);
    return {
      listening: this.isRunning ? [`/memory/${this.localPeerId}`] : [],
      connections: neighbours.map((peer) => ({
        peerId: peer.localPeerId,
        address: `/memory/${peer.localPeerId}`,
        direction: peer.localPeerId < this.localPeerId ? "inbound" : "outbound",
        openedAtMs: Math.max(this.#startedAtMs, peer.#startedAtMs),
      })),
      mesh: peers,
      subscribers: peers,
    };
  }

  /** Rejects when the gossip is stopped, before or meanwhile. @see Gossip.waitForPeers */
  async waitForPeers(count: number, { signal }: AbortOptions = {}): Promise<void> {
    for (;;) {
      signal?.throwIfAborted();
      assert(this.#state !== "stopped", "gossip was stopped");
      if (this.isRunning && this.#network.neighbours(this).length >= count) return;
      await this.#network.changes.next(signal);
    }
  }
}
