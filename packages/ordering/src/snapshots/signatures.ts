import { faultsOf, quorumSizeOf } from "@quorate/consensus";
import { type Charter, fromBase64, type PeerId, toBase64, utf8, type Verify } from "@quorate/core";
import type { NodeCharters, VoteSigner } from "@quorate/ports";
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

/** Adds the new signatures of past and present trustees. @returns the same object if there is none, and null if one is forged */
export function withSignatures<S extends SignedSnapshot>(
  snapshot: S,
  offered: SignedSnapshot["signatures"],
  { first, verify, charters }: SignatureDependencies,
): S | null {
  const signatures = [...snapshot.signatures];
  for (const one of offered) {
    if (signatures.some(({ from }) => from === one.from)) continue;
    const named = charters.verified().findLast(({ charter }) => charter.byPeerId.has(one.from));
    const key = named?.charter.byPeerId.get(one.from)?.publicKey;
    if (key === undefined) continue;
    const bytes = fromBase64(one.signature);
    if (bytes === null || !verify(key, signedBytes(snapshot, first), bytes)) return null;
    signatures.push(one);
  }
  if (signatures.length === snapshot.signatures.length) return snapshot;
  return { ...snapshot, signatures: signatures.slice(-SIGNATURES_MAX) };
}

/**
 * Whether verified signatures make a snapshot as good as a final block: c trustees of one charter
 * have signed it. The keys of former trustees may be anywhere, so f + 1 signers must also belong to
 * a charter that counts in the contract now.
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

/**
 * Whether the log still waits for the newcomers of the charter in force, so that the trustees before
 * them certify the snapshot alone. After their day of grace nothing else could.
 *
 * c of the present trustees must have no block, or have signed it. Had the log passed to them, one of
 * any c would be honest and have blocks. So it has not, and its blocks rest on the same keys.
 * A trustee that has lost its blocks counts among the f faulty ones here, this node too.
 */
export function isCertifiedForHandover(
  { signatures }: SignedSnapshot,
  charters: NodeCharters,
  hasNoBlocks: (peer: PeerId) => boolean,
): boolean {
  const [present] = charters.counting();
  if (present === undefined) return false;
  const hasSigned = (peer: PeerId): boolean => signatures.some(({ from }) => from === peer);
  const isQuorum = ({ trustees }: Charter, counts: (peer: PeerId) => boolean): boolean =>
    trustees.filter(({ peerId }) => counts(peerId)).length >= quorumSizeOf(trustees.length);
  const before = charters
    .verified()
    .findLast(({ charter }) =>
      present.trustees.some(({ peerId }) => !charter.byPeerId.has(peerId)),
    );
  return (
    before !== undefined &&
    isQuorum(before.charter, hasSigned) &&
    isQuorum(present, (peer) => hasSigned(peer) || hasNoBlocks(peer))
  );
}
