import {
  charterToJson,
  checkSuccessor,
  type PeerId,
  type Recover,
  type SignedCharter,
  type SigningDomain,
  signingDigest,
} from "@quorate/core";
import type { LocalLog } from "../peers/local-log.ts";
import type { Tell } from "../peers/notes.ts";

export interface CharterRelayDependencies {
  readonly store: Pick<LocalLog, "blocks" | "offered" | "publish">;
  readonly verified: () => readonly SignedCharter[];
  readonly tell: Tell;
  readonly recover: Recover;
  readonly domain: SigningDomain;
}

/**
 * Hands charters to peers that lack them. The contract holds only their hashes, and the log can't
 * bring all of them: the blocks after a restart can't be verified without its charter.
 */
export class CharterRelay {
  readonly #deps: CharterRelayDependencies;

  constructor(dependencies: CharterRelayDependencies) {
    this.#deps = dependencies;
  }

  /** @param epoch of the newest charter that the peer has verified */
  serve(peer: PeerId, epoch: number): void {
    const next = this.#deps.verified()[epoch];
    if (next !== undefined) this.#deps.tell(peer, { kind: "charter", signed: charterToJson(next) });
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
