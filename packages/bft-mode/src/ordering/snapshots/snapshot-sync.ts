import { LogPace, type PeerId, toBase64 } from "@quorate/core";
import type { Clock, Logger } from "@quorate/core/ports";
import { segmentAfter } from "../handover/segments.ts";
import { COST_MS } from "../peers/costs.ts";
import type { NoteOf } from "../peers/notes.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import { DivergedError } from "../replicated/apply-block.ts";
import type { Head } from "../replicated/state.ts";
import {
  type ChunkName,
  type HeldSnapshot,
  heightOf,
  type Manifest,
  type SignedSnapshot,
} from "../storage/snapshot-format.ts";
import { type ChunkFailure, ChunkRequests } from "./chunk-requests.ts";
import { Download } from "./download.ts";
import { checkBuildsOnState, type InstallDependencies, installSnapshot } from "./install.ts";
import { type Holdings, OwnOffers, type OwnOffersDependencies } from "./own-offers.ts";
import type { OwnSnapshots } from "./own-snapshots.ts";
import {
  isCertified,
  isCertifiedForHandover,
  type SignatureDependencies,
  withSignatures,
} from "./signatures.ts";

export interface SnapshotSyncDependencies
  extends SignatureDependencies,
    InstallDependencies,
    OwnOffersDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Pick<PeerNetwork, "isConnected" | "linked">;
  readonly own: OwnSnapshots;
  /** Whether the peer says that it has no block at all. */
  readonly isEmpty: (peer: PeerId) => boolean;
  /** The online peers that report a height below this one. */
  readonly peersBelow: (height: number) => readonly PeerId[];
  /** Called when `hasWork` becomes true. */
  readonly onWork: () => void;
}

const FAULTS = {
  forged: "a trustee offers a snapshot with a forged signature, which is refused",
  false: "a trustee has sent an invalid or truncated part of a snapshot, and another peer is asked",
  silent: "a trustee withholds a part of a snapshot, and another peer is asked",
  dropped:
    "a trustee offers a snapshot of blocks that a restart has dropped: it must move its folder of blocks aside",
  foreign:
    "a trustee offers a snapshot with a charter that the contract does not hold, which is refused",
  rival:
    "a trustee has another snapshot of the same block, so its state or this node's has diverged",
};

/** The download state of a node whose next block has been pruned by a peer. */
interface Behind {
  /**
   * The height of the node's last block. If another peer still serves the next block, no snapshot
   * is needed.
   */
  readonly height: number;
  readonly requests: ChunkRequests;
  download: Download | null;
  /**
   * Set if a peer lacked a requested chunk, which suggests that the peers have pruned this snapshot
   * too.
   */
  mayBeOutdated: boolean;
  /**
   * Snapshots that were refused as belonging to another branch, each with the number of charters
   * known at the time. A later restart may make one valid again.
   */
  readonly refused: Map<ChunkName, number>;
}

/**
 * Exchanges snapshots with the peers. Every node offers its newest ones (see `OwnOffers`), and
 * serves chunks. A node whose blocks a restart has dropped does neither.
 *
 *     following → behind       a peer answers "pruned"
 *     behind → following       another peer still serves the next block
 *     behind → installing      all chunks of a certified snapshot are stored
 *     installing → following
 *
 * Handlers of incoming offers and chunks only queue work. `work` and `beat` perform it, between two
 * events of the driver.
 */
export class SnapshotSync {
  readonly #deps: SnapshotSyncDependencies;
  readonly #logPace = new LogPace();
  /** Each peer's last offer. It is not verified. */
  readonly #offers = new Map<PeerId, readonly SignedSnapshot[]>();
  readonly #ownOffers: OwnOffers;
  /** The height of this node's newest snapshot at the last `beat`. */
  #heightAtLastBeat = 0;
  /**
   * Whether a snapshot has stayed uncertified from one `beat` to the next. Some signers may be out
   * of reach, or this node's state may have diverged. The peers' full offers resolve both.
   */
  #lacksCertificate = false;
  #behind: Behind | null = null;
  #isInstalling = false;
  #hasWork = false;

  constructor(dependencies: SnapshotSyncDependencies) {
    this.#deps = dependencies;
    this.#ownOffers = new OwnOffers(dependencies);
  }

  get hasWork(): boolean {
    return this.#hasWork;
  }

  /**
   * Whether a snapshot is being installed. The state then mixes several heights, so the node must
   * not vote.
   */
  get isInstalling(): boolean {
    return this.#isInstalling;
  }

  /**
   * The download's progress, for the operator. A peer's "pruned" reply alone is not reported,
   * because it may be false.
   */
  get problem(): string | null {
    const behind = this.#behind;
    if (!behind?.download) return null;
    const snapshot = `the snapshot of block ${heightOf(behind.download.target.root)}`;
    if (this.#isInstalling) return `this node is installing ${snapshot}`;
    return `this node is fetching ${snapshot}, and has received ${(behind.requests.receivedBytes / 1e6).toFixed(1)} MB`;
  }

  /**
   * Offers snapshots to the peers, collects their signatures, and prunes old data. Call it every
   * few seconds.
   * @throws DivergedError
   */
  beat(): void {
    const { own, peersBelow } = this.#deps;
    this.#collect();
    const certified = this.#newestCertified();
    this.#lacksCertificate = (certified?.manifest.height ?? 0) < this.#heightAtLastBeat;
    this.#heightAtLastBeat = own.last?.height ?? 0;
    const holdings = this.#holdings();
    if (holdings !== null) {
      const lagging = peersBelow(own.last?.height ?? 0);
      // Repeat the offer to lagging peers. They may need a snapshot now, and a peer on an earlier
      // release does not acknowledge offers.
      for (const peer of lagging) this.#ownOffers.sendFull(peer, holdings);
      this.#ownOffers.sendChanged(holdings, lagging);
    }
    if (certified !== undefined) own.prune(certified);
    this.#wake();
  }

  /**
   * Takes a snapshot if one is due. Call it after each block.
   * @throws DivergedError
   */
  async takeIfDue(): Promise<void> {
    if (!this.#deps.own.isDue) return;
    await this.#deps.own.take();
    this.#collect();
    const holdings = this.#holdings();
    // A peer that only seems to lag, because its statements are on their way, needs no full offer.
    if (holdings !== null) this.#ownOffers.sendChanged(holdings, []);
  }

  /** Collects the signatures in the peers' offers, and stores each snapshot that gained some. */
  #collect(): void {
    const { own } = this.#deps;
    const byBlock = new Map(own.held.map((held) => [held.block, held]));
    for (const [peer, offers] of this.#offers)
      for (const offer of offers) {
        const held = byBlock.get(offer.block);
        if (held !== undefined) byBlock.set(held.block, this.#compare(peer, offer, held));
      }
    for (const signed of byBlock.values()) if (!own.held.includes(signed)) own.update(signed);
  }

  /** What this node can offer. Null if it has no snapshot. */
  #holdings(): Holdings | null {
    const { own, tally } = this.#deps;
    // If a restart has dropped this node's blocks, withdraw its earlier offer with an empty one.
    if (this.#isDropped(tally.head)) return { recent: [], certified: undefined, wantsFull: true };
    if (own.last === null) return null;
    const wantsFull = this.#behind !== null || this.#lacksCertificate;
    return { recent: own.held.slice(-2), certified: this.#newestCertified(), wantsFull };
  }

  onConnect(peer: PeerId): void {
    this.#ownOffers.onConnect(peer);
    const holdings = this.#holdings();
    if (holdings !== null) this.#ownOffers.sendFull(peer, holdings);
  }

  onOffer(from: PeerId, offer: NoteOf<"snapshots">): void {
    this.#offers.set(from, offer.snapshots);
    this.#ownOffers.onOffer(from, offer);
    this.#wake();
  }

  /**
   * Sends a requested chunk to a peer.
   * @returns the estimated CPU cost, in ms
   */
  onGetChunk(from: PeerId, { name }: NoteOf<"getChunk">): number {
    const { state, tell, tally } = this.#deps;
    const compressed = this.#isDropped(tally.head) ? null : state.snapshots.compressed(name);
    const data = compressed && toBase64(compressed);
    tell(from, { kind: "chunk", name, data });
    return COST_MS.packet + (data?.length ?? 0) * COST_MS.servedByte;
  }

  /**
   * Handles a chunk from a peer.
   * @returns the estimated CPU cost to charge to the sender, in ms
   */
  onChunk(from: PeerId, note: NoteOf<"chunk">): number {
    if (this.#behind?.requests.onChunk(from, note) !== true) return COST_MS.fault;
    this.#wake();
    return COST_MS.packet;
  }

  onPruned(): void {
    const { height } = this.#deps.tally.head;
    if (this.#behind?.height === height) return;
    const onFailure = (peer: PeerId, failure: ChunkFailure, chunk: string): void => {
      if (failure === "lacking") behind.mayBeOutdated = true;
      else this.#blame(peer, failure, chunk);
    };
    const requests = new ChunkRequests({ ...this.#deps, onFailure });
    const behind: Behind = {
      height,
      requests,
      download: null,
      mayBeOutdated: false,
      refused: new Map(),
    };
    this.#behind = behind;
    this.#wake();
  }

  /**
   * Asks for the next chunks, or installs the snapshot. If that is interrupted, `isInstalling` stays
   * true, and the state must not be committed.
   * @returns whether the state has jumped to a snapshot
   * @throws DivergedError before it changes the state
   */
  async work(signal: AbortSignal): Promise<boolean> {
    const { tally, state, network } = this.#deps;
    this.#hasWork = false;
    if (this.#behind?.height !== tally.head.height) this.#behind = null;
    const behind = this.#behind;
    if (behind === null) return false;
    if (behind.download === null || behind.mayBeOutdated) this.#chooseTarget(behind);
    const { download, requests } = behind;
    if (download === null) return false;
    for (const { name, compressed } of requests.takeVerified())
      state.snapshots.putCompressed(name, compressed);
    const lackingOfHead = download.lackingOfHead();
    // Check on every call, because a restart may reach the contract during the download.
    const fault = lackingOfHead.length === 0 ? this.#faultOf(download.head) : null;
    if (fault !== null) {
      this.#refuse(behind, download, fault);
      return false;
    }
    const lacking = lackingOfHead.length > 0 ? lackingOfHead : download.advance();
    if (lacking.length === 0 && download.manifest !== null) {
      await this.#install(download, download.manifest, signal);
      return !this.#isInstalling;
    }
    const height = heightOf(download.target.root);
    const holders = [...this.#offers]
      .filter(
        ([peer, offers]) =>
          network.isConnected(peer) && offers.some(({ root }) => heightOf(root) >= height),
      )
      .map(([peer]) => peer);
    requests.request(lacking, holders);
    return false;
  }

  #isDropped(head: Head): boolean {
    return segmentAfter(head, this.#deps.charters.verified()).isDropped;
  }

  /**
   * Checks a certified snapshot's head against the contract's charters and restarts. The rest of
   * the snapshot is not trusted until this passes.
   */
  #faultOf(head: Head): "foreign" | "dropped" | null {
    const held = this.#deps.charters.verified().slice(0, head.charters.length);
    const isForeign = held.some(
      ({ charter }, i) => head.charters[i]?.charter.fingerprint !== charter.fingerprint,
    );
    if (isForeign) return "foreign";
    return this.#isOnThisBranch(head) ? null : "dropped";
  }

  #isOnThisBranch(head: Head): boolean {
    const extendsOwn = this.#deps.tally.head.charters.every(
      ({ charter }, i) => head.charters[i]?.charter.fingerprint === charter.fingerprint,
    );
    return extendsOwn && !this.#isDropped(head);
  }

  #refuse(behind: Behind, { target: { root } }: Download, fault: keyof typeof FAULTS): void {
    behind.refused.set(root, this.#deps.charters.verified().length);
    behind.download = null;
    for (const [peer, offers] of this.#offers)
      if (offers.some((offer) => offer.root === root)) this.#blame(peer, fault, root);
    this.#wake();
  }

  #wake(): void {
    if (this.#behind === null) return;
    this.#hasWork = true;
    this.#deps.onWork();
  }

  #newestCertified(): HeldSnapshot | undefined {
    return this.#deps.own.held.findLast((one) => isCertified(one, this.#deps.charters));
  }

  /**
   * Compares a peer's snapshot with this node's snapshot of the same block.
   * @returns this node's snapshot, with the offer's signatures if the two match
   */
  #compare(peer: PeerId, offer: SignedSnapshot, held: HeldSnapshot): HeldSnapshot {
    if (held.root !== offer.root) {
      if (this.#certified(peer, offer) !== null)
        throw new DivergedError(held.manifest.height, held.root, offer.root);
      this.#blame(peer, "rival", offer.root);
      return held;
    }
    const signed = withSignatures(held, offer.signatures, this.#deps);
    if (signed === null) this.#refuseForged(peer, offer);
    return signed ?? held;
  }

  /** The offer with its verified signatures, if they certify it. */
  #certified(peer: PeerId, offer: SignedSnapshot): SignedSnapshot | null {
    const verified = withSignatures<SignedSnapshot>(
      { ...offer, signatures: [] },
      offer.signatures,
      this.#deps,
    );
    if (verified === null) {
      this.#refuseForged(peer, offer);
      return null;
    }
    const { self, charters, tally, isEmpty } = this.#deps;
    if (isCertified(verified, charters)) return verified;
    const waiting = { self, logEpoch: tally.head.charters.length, isEmpty };
    return isCertifiedForHandover(verified, charters, waiting) ? verified : null;
  }

  #refuseForged(peer: PeerId, { root }: SignedSnapshot): void {
    this.#offers.delete(peer);
    this.#blame(peer, "forged", root);
  }

  /**
   * Switches to the newest certified snapshot that a peer offers, if it is newer than the current
   * target.
   */
  #chooseTarget(behind: Behind): void {
    const { own, state, logger } = this.#deps;
    let height = behind.download === null ? behind.height : heightOf(behind.download.target.root);
    let target: SignedSnapshot | null = null;
    for (const [peer, offers] of this.#offers)
      for (const offer of offers) {
        if (behind.refused.get(offer.root) === this.#deps.charters.verified().length) continue;
        const certified = heightOf(offer.root) > height ? this.#certified(peer, offer) : null;
        if (certified === null) continue;
        target = certified;
        height = heightOf(certified.root);
      }
    behind.mayBeOutdated = false;
    if (target === null) return;
    logger.info("the next block is pruned, so this node fetches a snapshot", { height });
    behind.download = new Download(target, own.last, state.snapshots);
  }

  async #install(
    { target, layers }: Download,
    manifest: Manifest,
    signal: AbortSignal,
  ): Promise<void> {
    const { own, state, logger } = this.#deps;
    const yieldTurn = async (): Promise<void> => {
      await this.#deps.yieldTurn();
      signal.throwIfAborted();
    };
    checkBuildsOnState(manifest, this.#deps);
    this.#isInstalling = true;
    try {
      await installSnapshot(manifest, layers, { ...this.#deps, yieldTurn });
    } catch (error) {
      state.db.rollback();
      if (signal.aborted) return;
      throw error;
    }
    this.#isInstalling = false;
    own.adopt({ ...target, manifest });
    this.#behind = null;
    logger.info("a snapshot is installed", { height: manifest.height });
  }

  #blame(peer: PeerId, fault: keyof typeof FAULTS, chunk: string): void {
    const { logger, clock, charters } = this.#deps;
    if (!this.#logPace.isDue(`${fault} ${peer}`, clock.monotonicMs())) return;
    // Look up the name in the contract's charters, because this node's log may be too far behind to
    // know the peer.
    const named = charters.verified().findLast(({ charter }) => charter.byPeerId.has(peer));
    logger.error(FAULTS[fault], { nodeId: named?.charter.byPeerId.get(peer)?.nodeId, peer, chunk });
  }
}
