import { quorumSizeOf } from "@quorate/consensus";
import { type PeerId, utf8 } from "@quorate/core";
import type { Gossip, PeerLink, Presence } from "@quorate/ports";
import type { LogStore } from "../log-store.ts";

export interface PeerNetworkDependencies {
  readonly self: PeerId;
  /** Where some trustees are. The rest is learnt from them. */
  readonly peers: ReadonlyMap<PeerId, readonly string[]>;
  readonly gossip: Pick<Gossip, "setAddresses"> & { readonly link: PeerLink };
}

/** The peers with which a node exchanges the log's packets. */
export class PeerNetwork {
  readonly #deps: PeerNetworkDependencies;
  #linked: readonly PeerId[] = [];
  #guests: readonly PeerId[] = [];

  constructor(dependencies: PeerNetworkDependencies) {
    this.#deps = dependencies;
  }

  isConnected(peer: PeerId): boolean {
    return this.#deps.gossip.link.isConnected(peer);
  }

  /** Also links these peers, which follow the log and sign no blocks. */
  setGuests(guests: readonly PeerId[], store: LogStore): void {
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

  /** A ban with proof ends the link too, unless the log would stop for lack of trustees. */
  refresh(store: LogStore): void {
    const { self, gossip, peers } = this.#deps;
    const members = store.tally.committee;
    const fit = members.filter((peerId) => !store.tally.isKnown({ peerId }));
    const trustees = fit.length >= quorumSizeOf(members.length) ? fit : members;
    // One that is no member yet may know only trustees that its log has yet to reach.
    const guides = members.includes(self) ? [] : peers.keys();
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
