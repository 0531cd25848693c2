import {
  type Charter,
  fromBase64,
  type PeerId,
  type Trustee,
  toBase64,
  utf8,
  type Verify,
} from "@quorate/core";
import type { NodeCharters, VoteSigner } from "@quorate/core/ports";
import { faultsOf, quorumSizeOf } from "../../consensus/messages.ts";
import { SIGNATURES_MAX, type SignedSnapshot } from "../storage/snapshot-format.ts";

export interface SignatureDependencies {
  readonly self: PeerId;
  readonly first: Charter;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly charters: NodeCharters;
}

function signedBytes({ root, block }: SignedSnapshot, first: Charter): Uint8Array {
  return utf8(`quorate/snapshot/v1 ${first.fingerprint} ${block} ${root}`);
}

export function withOwnSignature<S extends SignedSnapshot>(
  snapshot: S,
  { self, first, signer }: Pick<SignatureDependencies, "self" | "first" | "signer">,
): S {
  const own = { from: self, signature: toBase64(signer.sign(signedBytes(snapshot, first))) };
  const others = snapshot.signatures.filter(({ from }) => from !== self);
  return { ...snapshot, signatures: [...others, own].slice(-SIGNATURES_MAX) };
}

/**
 * Verifies and adds new signatures from past and present trustees.
 * @returns the same object if none is new, or null if any is forged
 */
export function withSignatures<S extends SignedSnapshot>(
  snapshot: S,
  offered: SignedSnapshot["signatures"],
  { first, verify, charters }: SignatureDependencies,
): S | null {
  const signatures = [...snapshot.signatures];
  const signers = new Set(signatures.map(({ from }) => from));
  for (const one of offered) {
    if (signers.has(one.from)) continue;
    const named = charters.verified().findLast(({ charter }) => charter.byPeerId.has(one.from));
    const key = named?.charter.byPeerId.get(one.from)?.publicKey;
    if (key === undefined) continue;
    const bytes = fromBase64(one.signature);
    if (bytes === null || !verify(key, signedBytes(snapshot, first), bytes)) return null;
    signatures.push(one);
    signers.add(one.from);
  }
  if (signatures.length === snapshot.signatures.length) return snapshot;
  return { ...snapshot, signatures: signatures.slice(-SIGNATURES_MAX) };
}

/**
 * Whether a snapshot's verified signatures make it as trustworthy as a final block. A quorum (c) of
 * one charter must have signed it. Former trustees' keys may have leaked, so f + 1 signers must
 * also belong to a charter that the contract currently accepts.
 */
export function isCertified({ signatures }: SignedSnapshot, charters: NodeCharters): boolean {
  const signersOf = ({ byPeerId }: Charter): number =>
    signatures.filter(({ from }) => byPeerId.has(from)).length;
  return (
    charters.counting().some((charter) => signersOf(charter) > faultsOf(charter.trustees.length)) &&
    charters
      .verified()
      .some(({ charter }) => signersOf(charter) >= quorumSizeOf(charter.trustees.length))
  );
}

/** This node's knowledge of the consensus log's progress. */
interface Progress {
  readonly self: PeerId;
  /** The epoch of the charter that this node's own log has reached. */
  readonly logEpoch: number;
  readonly isEmpty: (peer: PeerId) => boolean;
}

/**
 * Whether a quorum of an earlier charter is enough to certify a snapshot, because the consensus log
 * is still waiting for the current charter's new trustees. Once the old charter's grace period is
 * over, nothing else could certify it.
 *
 * The old keys may have leaked, so every current trustee must either have signed, or be a newcomer
 * without blocks. A quorum of them is not enough, because a trustee that has lost its disk looks
 * like a newcomer.
 */
export function isCertifiedForHandover(
  { signatures }: SignedSnapshot,
  charters: NodeCharters,
  { self, logEpoch, isEmpty }: Progress,
): boolean {
  const [present] = charters.counting();
  if (present === undefined) return false;
  const hasSigned = ({ peerId }: Trustee): boolean =>
    signatures.some(({ from }) => from === peerId);
  const unsigned = present.trustees.filter((one) => !hasSigned(one)).map(({ peerId }) => peerId);
  if (!unsigned.every((peer) => peer === self || isEmpty(peer))) return false;
  const handsOver = ({ trustees, byPeerId, epoch }: Charter): boolean =>
    epoch >= logEpoch &&
    trustees.filter(hasSigned).length >= quorumSizeOf(trustees.length) &&
    !unsigned.some((peer) => byPeerId.has(peer));
  return charters.verified().some(({ charter }) => handsOver(charter));
}
