import {
  backoffMs,
  charterToJson,
  checkSuccessor,
  type PeerId,
  type Recover,
  type SignedCharter,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import type { LocalLog } from "../peers/local-log.ts";
import type { Tell } from "../peers/notes.ts";

export interface CharterRelayDependencies {
  readonly store: Pick<LocalLog, "blocks" | "offered" | "publish">;
  readonly verified: () => readonly SignedCharter[];
  readonly clock: Clock;
  readonly tell: Tell;
  readonly recover: Recover;
  readonly domain: SigningDomain;
}

/**
 * Backoff for resending a charter, in ms. A peer keeps reporting the old epoch until its own chain
 * endpoints show the new charter.
 */
const AGAIN_MS = { first: 1_000, longest: 30_000 } as const;

interface Served {
  readonly epoch: number;
  readonly times: number;
  readonly dueMs: number;
}

/**
 * Sends charters to peers that lack them. The contract holds only their hashes, and the consensus
 * log cannot deliver them all, because the blocks after a restart can be verified only with the
 * restart's charter.
 */
export class CharterRelay {
  readonly #deps: CharterRelayDependencies;
  /** The epoch of the newest charter that each peer reports to have verified. */
  readonly #epochs = new Map<PeerId, number>();
  readonly #served = new Map<PeerId, Served>();

  constructor(dependencies: CharterRelayDependencies) {
    this.#deps = dependencies;
  }

  /**
   * Records which charter a peer has, and sends it the next one if it lags.
   * @param epoch the epoch of the newest charter that the peer has verified
   */
  onEpoch(peer: PeerId, epoch: number): void {
    this.#epochs.set(peer, epoch);
    this.#serve(peer, epoch);
  }

  /**
   * Resends charters to the peers that still lack them. Call it every few seconds, because a peer
   * may go minutes without repeating its epoch.
   */
  beat(): void {
    for (const [peer, epoch] of this.#epochs) this.#serve(peer, epoch);
  }

  /** Sends a peer the next charter that it lacks. */
  #serve(peer: PeerId, epoch: number): void {
    const { verified, clock, tell } = this.#deps;
    const next = verified()[epoch];
    const last = this.#served.get(peer);
    const { times = 0, dueMs = 0 } = last?.epoch === epoch ? last : {};
    const nowMs = clock.monotonicMs();
    if (next === undefined || nowMs < dueMs) return;
    const pauseMs = backoffMs(times, AGAIN_MS.first, AGAIN_MS.longest);
    this.#served.set(peer, { epoch, times: times + 1, dueMs: nowMs + pauseMs });
    tell(peer, { kind: "charter", signed: charterToJson(next) });
  }

  /**
   * Resets the backoff for a peer that has reconnected, because it may have lost its disk or the
   * last copy sent.
   */
  forget(peer: PeerId): void {
    this.#epochs.delete(peer);
    this.#served.delete(peer);
  }

  /**
   * Stores a relayed charter as a fully signed proposal. The node adopts it only if the contract
   * holds it.
   */
  onCharter(from: PeerId, signed: SignedCharter): void {
    const { store, verified, domain, recover } = this.#deps;
    const { fingerprint } = signed.charter;
    const newest = verified().at(-1)?.charter;
    const key = `relayed by ${from}`;
    const stored = store.offered(key)[0]?.proposals[0]?.charter.charter;
    if (newest === undefined || stored?.fingerprint === fingerprint) return;
    if (!checkSuccessor(newest, signed, domain, recover).ok) return;
    const digest = signingDigest(fingerprint, domain);
    const approvals = signed.signatures.map((signature) => ({
      signer: recover(digest, signature),
      signature,
    }));
    store.blocks.note("proposals", key, {
      source: from,
      proposals: [{ charter: signed, approvals }],
    });
    store.publish([{ kind: "config" }]);
  }
}
