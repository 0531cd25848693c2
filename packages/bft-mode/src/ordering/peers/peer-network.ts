import { type PeerId, utf8 } from "@quorate/core";
import type { Gossip, PeerLink, Presence } from "@quorate/core/ports";
import { quorumSizeOf } from "../../consensus/messages.ts";
import type { Replica } from "../../consensus/state.ts";
import type { LocalLog } from "./local-log.ts";

export interface PeerNetworkDependencies {
  readonly self: PeerId;
  /** The configured addresses of some trustees. The other addresses are learnt from the network. */
  readonly peers: ReadonlyMap<PeerId, readonly string[]>;
  readonly gossip: Pick<Gossip, "setAddresses"> & { readonly link: PeerLink };
}

/**
 * How many periodic checks may pass without a quorum before more peers are connected. It gives a
 * starting node time to connect.
 */
const PATIENCE_BEATS = 3;

/** The peers with which a node exchanges the consensus log's packets. */
export class PeerNetwork {
  readonly #deps: PeerNetworkDependencies;
  #linked: readonly PeerId[] = [];
  #beatsWithoutQuorum = 0;
  #guests: readonly PeerId[] = [];

  constructor(dependencies: PeerNetworkDependencies) {
    this.#deps = dependencies;
  }

  /** The peers that receive this node's broadcasts. */
  get linked(): readonly PeerId[] {
    return this.#linked;
  }

  isConnected(peer: PeerId): boolean {
    return this.#deps.gossip.link.isConnected(peer);
  }

  /** Sets the guests: peers that are connected to follow the consensus log, but sign no blocks. */
  setGuests(guests: readonly PeerId[], store: LocalLog): void {
    if (guests.join() === this.#guests.join()) return;
    this.#guests = guests;
    this.refresh(store);
  }

  /**
   * Sends a message to one peer.
   * @param to null sends it to all linked peers
   */
  send(to: PeerId | null, json: string, everywhere = false): void {
    const data = utf8(json);
    for (const peer of to ? [to] : this.#linked)
      this.#deps.gossip.link.send(peer, data, everywhere);
  }

  /**
   * Like `send`, but uses the consensus stream, so that the packet never queues behind other
   * messages.
   */
  sendPacket(to: PeerId | null, json: string): void {
    const { link } = this.#deps.gossip;
    const data = utf8(json);
    for (const peer of to ? [to] : this.#linked) link.sendConsensus(peer, data);
  }

  /**
   * Checks whether a quorum of unbanned trustees can sign, and updates the connections if that has
   * changed. Call it every few seconds.
   */
  beat(store: LocalLog, { self, standing, peers }: Replica): void {
    const { tally } = store;
    const isAble = (peer: PeerId): boolean =>
      peer === self ? standing !== "rejoining" : store.isOnline(peer) && !peers.get(peer)?.rejoin;
    const able = tally.committee.filter((peerId) => !tally.isKnown({ peerId }) && isAble(peerId));
    const lackedQuorum = this.#lacksQuorum;
    const isQuorum = able.length >= quorumSizeOf(tally.committee.length);
    this.#beatsWithoutQuorum = isQuorum ? 0 : this.#beatsWithoutQuorum + 1;
    if (this.#lacksQuorum !== lackedQuorum) this.refresh(store);
  }

  get #lacksQuorum(): boolean {
    return this.#beatsWithoutQuorum >= PATIENCE_BEATS;
  }

  /**
   * Recomputes which peers to connect to. A trustee that is banned with proof is disconnected,
   * unless the consensus log needs it for a quorum.
   */
  refresh(store: LocalLog): void {
    const { self, gossip, peers } = this.#deps;
    const members = store.tally.committee;
    const fit = members.filter((peerId) => !store.tally.isKnown({ peerId }));
    const needsAll = this.#lacksQuorum || fit.length < quorumSizeOf(members.length);
    const trustees = needsAll ? members : fit;
    // Add the configured peers, because a new trustee, or a founder with an empty disk, may be able
    // to reach only trustees of a later charter.
    const guides = members.includes(self) && !this.#lacksQuorum ? [] : peers.keys();
    this.#linked = [...new Set([...trustees, ...guides, ...this.#guests])].filter(
      (peer) => peer !== self,
    );
    gossip.link.setPeers(this.#linked);
    for (const peer of this.#linked) {
      const heard = store.blocks.notes<Presence>("address", peer)[0]?.addresses ?? [];
      gossip.setAddresses(peer, [...(peers.get(peer) ?? []), ...heard]);
    }
  }
}
