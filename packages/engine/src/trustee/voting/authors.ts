import type { Charter, Epoch, PeerId } from "@quorate/core";
import type { Gossip, Presence } from "@quorate/ports";

/** Who may connect and publish votes: the trustees in force, and those of transactions that opened before them and are not decided yet. */
export class Authors {
  readonly #gossip: Gossip;
  #peers: ReadonlySet<PeerId> = new Set();

  constructor(gossip: Gossip) {
    this.#gossip = gossip;
  }

  /** Tells gossip where one of them is. Addresses outlive a presence, for any trustee can delete that. */
  locate(presence: Presence | undefined): void {
    if (presence !== undefined) this.#gossip.setAddresses(presence.peerId, presence.addresses);
  }

  has(peer: PeerId): boolean {
    return this.#peers.has(peer);
  }

  /**
   * @param counting charters that count. An open transaction is only a claim in etcd, and brings no older one back.
   * @param openEpochs reads the whole view, so it is called only while another charter counts
   */
  refresh(set: Charter, counting: readonly Charter[], openEpochs: () => ReadonlySet<Epoch>): void {
    const others = counting.filter(({ fingerprint }) => fingerprint !== set.fingerprint);
    const charters = [set, ...others.filter(({ epoch }) => openEpochs().has(epoch))];
    const peers = new Set(charters.flatMap(({ byPeerId }) => [...byPeerId.keys()]));
    if (peers.size === this.#peers.size && [...peers].every((peer) => this.#peers.has(peer)))
      return;
    this.#peers = peers;
    this.#gossip.setAuthors([...peers]);
  }
}
