import { quorumSizeOf, type Replica } from "@quorate/consensus";
import { type PeerId, utf8 } from "@quorate/core";
import type { Gossip, PeerLink, Presence } from "@quorate/ports";
import type { LocalLog } from "./local-log.ts";

export interface PeerNetworkDependencies {
  readonly self: PeerId;
  /** Where some trustees are. The rest is learnt from them. */
  readonly peers: ReadonlyMap<PeerId, readonly string[]>;
  readonly gossip: Pick<Gossip, "setAddresses"> & { readonly link: PeerLink };
}

/** Beats without a quorum before more peers are linked. A start needs a moment to connect. */
const PATIENCE_BEATS = 3;

/** The peers with which a node exchanges the log's packets. */
export class PeerNetwork {
  readonly #deps: PeerNetworkDependencies;
  #linked: readonly PeerId[] = [];
  #beatsWithoutQuorum = 0;
  #guests: readonly PeerId[] = [];

  constructor(dependencies: PeerNetworkDependencies) {
    this.#deps = dependencies;
  }

  isConnected(peer: PeerId): boolean {
    return this.#deps.gossip.link.isConnected(peer);
  }

  /** Also links these peers, which follow the log and sign no blocks. */
  setGuests(guests: readonly PeerId[], store: LocalLog): void {
    if (guests.join() === this.#guests.join()) return;
    this.#guests = guests;
    this.refresh(store);
  }

  /** @param to null: all linked peers */
  send(to: PeerId | null, json: string, everywhere = false): void {
    const data = utf8(json);
    for (const peer of to ? [to] : this.#linked)
      this.#deps.gossip.link.send(peer, data, everywhere);
  }

  /** Like `send`, for a packet of consensus, which waits for no note. */
  sendPacket(to: PeerId | null, json: string): void {
    const { link } = this.#deps.gossip;
    const data = utf8(json);
    for (const peer of to ? [to] : this.#linked)
      if (link.sendConsensus) link.sendConsensus(peer, data);
      else link.send(peer, data, false);
  }

  /** Call it every few seconds. It counts the unbanned trustees that are able to sign. */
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

  /** A ban with proof ends the link too, unless the log would stop for lack of trustees. */
  refresh(store: LocalLog): void {
    const { self, gossip, peers } = this.#deps;
    const members = store.tally.committee;
    const fit = members.filter((peerId) => !store.tally.isKnown({ peerId }));
    const needsAll = this.#lacksQuorum || fit.length < quorumSizeOf(members.length);
    const trustees = needsAll ? members : fit;
    // A newcomer, or a founder with an empty disk, may reach only trustees of a later charter.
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
