import { charterToJson, type PeerId } from "@quorate/core";
import type { Change, Clock, PeerLink, Presence } from "@quorate/core/ports";
import type { BlockLog } from "../storage/log-storage.ts";
import type { NoteOf, Offered, Tell } from "./notes.ts";

export interface RosterDependencies {
  readonly self: PeerId;
  readonly clock: Clock;
  readonly link: Pick<PeerLink, "isConnected">;
  readonly tell: Tell;
}

/** Where the roster stores the peers' announcements, and publishes changes to the node. */
export interface RosterStore {
  readonly blocks: BlockLog;
  offered(source?: string): Offered[];
  publish(changes: readonly Change[]): void;
}

/** A peer is offline after this long without a hello or a packet, in ms. */
const PRESENCE_MS = 10_000;

/**
 * Tracks which trustees are online, which can deliver results, and which charters they propose. All
 * of this comes from their `hello` messages, and their consensus packets keep them online.
 */
export class Roster {
  readonly #store: RosterStore;
  readonly #deps: RosterDependencies;
  readonly #online = new Map<PeerId, { readonly presence: Presence; readonly atMs: number }>();
  /** The presence of each peer that has gone offline since it last connected. */
  readonly #silent = new Map<PeerId, Presence>();
  readonly #unable = new Set<PeerId>();
  #proposals = "[]";

  constructor(store: RosterStore, dependencies: RosterDependencies) {
    this.#store = store;
    this.#deps = dependencies;
    store.blocks.note("online", "", []);
  }

  /** Sets this node's own presence, and tells all peers. */
  announce(presence: Presence): void {
    this.#setOnline(presence.peerId, presence);
    this.greet(null);
  }

  isOnline(peer: PeerId): boolean {
    return this.#online.has(peer);
  }

  /**
   * Treats a consensus packet as a sign that the peer is online. This also brings an offline peer
   * back, because a peer rarely repeats a `hello` that this node has acknowledged.
   */
  onPacket(peer: PeerId): void {
    const { clock, link } = this.#deps;
    const presence = this.#online.get(peer)?.presence;
    const earlier = this.#silent.get(peer);
    if (presence !== undefined) this.#online.set(peer, { presence, atMs: clock.monotonicMs() });
    else if (earlier !== undefined && link.isConnected(peer)) this.#setOnline(peer, earlier);
  }

  /**
   * Sends a `hello` to a peer that has connected. The peer may be a new process, so its old
   * presence is forgotten.
   */
  onConnect(peer: PeerId): void {
    this.#silent.delete(peer);
    this.greet(peer);
  }

  /**
   * Whether the peer can deliver results to the chain. This is self-reported, and true by default.
   */
  canDeliver(peer: PeerId): boolean {
    return !this.#unable.has(peer);
  }

  /**
   * Records whether a trustee can deliver results. For this node, the peers learn it from its next
   * `hello`.
   */
  noteAbility(canDeliver: boolean, peer = this.#deps.self): void {
    if (canDeliver) this.#unable.delete(peer);
    else this.#unable.add(peer);
  }

  /** Sends a `hello` with this node's presence and its charter proposals. */
  greet(to: PeerId | null): void {
    const { presence } = this.#online.get(this.#deps.self) ?? {};
    const own = this.#store.offered("own").flatMap(({ proposals }) => proposals);
    const proposals = own.map((one) => ({ ...one, charter: charterToJson(one.charter) }));
    const canDeliver = this.canDeliver(this.#deps.self);
    if (presence !== undefined)
      this.#deps.tell(to, { kind: "hello", presence, proposals, canDeliver });
  }

  /**
   * Greets all peers, marks silent ones offline, and publishes changed proposals. Call it every few
   * seconds.
   */
  beat(): void {
    const { self, clock, link } = this.#deps;
    this.greet(null);
    for (const [peer, { presence, atMs }] of this.#online) {
      const isGone = !link.isConnected(peer) || clock.monotonicMs() - atMs > PRESENCE_MS;
      if (peer === self || !isGone) continue;
      this.#silent.set(peer, presence);
      this.#setOnline(peer, null);
    }
    const all = this.#store.offered().flatMap(({ proposals }) => proposals);
    const proposals = JSON.stringify(
      all.map((one) => [one.charter.charter.fingerprint, one.approvals]),
    );
    if (proposals !== this.#proposals) this.#store.publish([{ kind: "config" }]);
    this.#proposals = proposals;
  }

  onHello(peerId: PeerId, { presence, proposals, canDeliver = true }: NoteOf<"hello">): void {
    this.noteAbility(canDeliver, peerId);
    if (this.#setOnline(peerId, { ...presence, peerId }))
      this.#deps.tell(peerId, { kind: "echo", presence }, true);
    if (proposals.length > 0)
      this.#store.blocks.note("proposals", peerId, { source: peerId, proposals });
  }

  onEcho({ presence }: NoteOf<"echo">): void {
    const peerId = this.#deps.self;
    if (presence.startedAtMs !== this.#online.get(peerId)?.presence.startedAtMs)
      this.#store.publish([{ kind: "presence", peerId, presence: { ...presence, peerId } }]);
  }

  /**
   * Marks a peer as online, or as offline if `presence` is null.
   * @returns false if this only repeats the peer's known presence
   */
  #setOnline(peerId: PeerId, presence: Presence | null): boolean {
    const before = this.#online.get(peerId)?.presence;
    if (presence === null) this.#online.delete(peerId);
    else this.#online.set(peerId, { presence, atMs: this.#deps.clock.monotonicMs() });
    const isSame = before !== undefined && before.signature === presence?.signature;
    if (isSame && peerId !== this.#deps.self) return false;
    this.#store.publish([{ kind: "presence", peerId, presence }]);
    const online = Array.from(this.#online.values(), (one) => one.presence);
    this.#store.blocks.note("online", "", online);
    if (presence !== null) this.#store.blocks.note("address", peerId, presence);
    return true;
  }
}
