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
import type { Clock } from "@quorate/ports";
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

/** A peer adopts a charter only when its endpoints show it. Until then the pause between two copies doubles. In ms. */
const AGAIN_MS = { first: 1_000, longest: 30_000 } as const;

interface Served {
  readonly epoch: number;
  readonly times: number;
  readonly dueMs: number;
}

/**
 * Hands charters to peers that lack them. The contract holds only their hashes, and the log can't
 * bring all of them: the blocks after a restart can't be verified without its charter.
 */
export class CharterRelay {
  readonly #deps: CharterRelayDependencies;
  readonly #served = new Map<PeerId, Served>();

  constructor(dependencies: CharterRelayDependencies) {
    this.#deps = dependencies;
  }

  /** @param epoch of the newest charter that the peer has verified */
  serve(peer: PeerId, epoch: number): void {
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

  /** The peer may have lost its disk, or the last copy. */
  forget(peer: PeerId): void {
    this.#served.delete(peer);
  }

  /** Stores it as a complete proposal. The node adopts that if the contract holds it. */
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
