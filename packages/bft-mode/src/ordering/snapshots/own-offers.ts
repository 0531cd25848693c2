import type { PeerId } from "@quorate/core";
import type { NoteOf, Tell } from "../peers/notes.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { SignedSnapshot } from "../storage/snapshot-format.ts";

type Offer = NoteOf<"snapshots">;

export interface OwnOffersDependencies {
  readonly self: PeerId;
  readonly tell: Tell;
  /** Sends the offer to those of the peers that have not acknowledged it. */
  readonly tellIfDue: (peers: readonly PeerId[], offer: Offer) => void;
  readonly network: Pick<PeerNetwork, "linked">;
}

/** What this node has to offer, and what it needs in return. */
export interface Holdings {
  /**
   * The last two snapshots. The second-to-last is included because faster peers may have moved on
   * before this node signed it.
   */
  readonly recent: readonly SignedSnapshot[];
  readonly certified: SignedSnapshot | undefined;
  readonly wantsFull: boolean;
}

/**
 * Sends this node's snapshot offers, in one of two forms:
 *
 * - A brief offer has only this node's own signatures. A peer that keeps up with the log gets each
 *   signature from its signer, so it receives N signatures for a snapshot, and not N².
 * - A full offer has every signature that this node knows. It goes to a peer that lags, or that has
 *   not said that brief offers are enough.
 */
export class OwnOffers {
  readonly #deps: OwnOffersDependencies;
  /** The peers whose last offer said that they need no full offers. */
  readonly #satisfied = new Set<PeerId>();

  constructor(dependencies: OwnOffersDependencies) {
    this.#deps = dependencies;
  }

  onOffer(from: PeerId, { wantsFull }: Offer): void {
    if (wantsFull) this.#satisfied.delete(from);
    else this.#satisfied.add(from);
  }

  /** Forgets what a reconnected peer has said, because it may have lost its disk. */
  onConnect(peer: PeerId): void {
    this.#satisfied.delete(peer);
  }

  /** Sends a full offer, even if the peer has acknowledged it. */
  sendFull(to: PeerId, holdings: Holdings): void {
    this.#deps.tell(to, fullOffer(holdings));
  }

  /** Sends each peer the form that it needs, unless the peer already has it. */
  sendChanged(holdings: Holdings, lagging: readonly PeerId[]): void {
    const { self, network, tellIfDue } = this.#deps;
    const needsFull = (peer: PeerId): boolean =>
      !this.#satisfied.has(peer) || lagging.includes(peer);
    const { full = [], brief = [] } = Object.groupBy(network.linked, (peer) =>
      needsFull(peer) ? "full" : "brief",
    );
    tellIfDue(full, fullOffer(holdings));
    tellIfDue(brief, briefOffer(holdings, self));
  }
}

function fullOffer({ recent, certified, wantsFull }: Holdings): Offer {
  const offered = new Set(certified ? [certified, ...recent] : recent);
  const snapshots = Array.from(offered, ({ root, block, signatures }) => ({
    root,
    block,
    signatures,
  }));
  return { kind: "snapshots", snapshots, wantsFull };
}

function briefOffer({ recent, wantsFull }: Holdings, self: PeerId): Offer {
  const snapshots = recent.map(({ root, block, signatures }) => ({
    root,
    block,
    signatures: signatures.filter(({ from }) => from === self),
  }));
  return { kind: "snapshots", snapshots, wantsFull };
}
