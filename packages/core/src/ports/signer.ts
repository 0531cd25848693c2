import type { TypedDocument } from "../chain/typed-document.ts";
import type { EvmAddress } from "../ids.ts";
import type { Signature } from "../signature.ts";
import { type SigningDomain, signingDigest } from "../typed-data.ts";
import type { AbortOptions } from "./lifecycle.ts";

/**
 * A trustee's in-memory EVM key. It synchronously signs the documents that the contract verifies.
 */
export interface CertificateSigner {
  readonly address: EvmAddress;
  /** @param digest 32 bytes, from `signingDigest` */
  sign(digest: Uint8Array): Signature;
}

/** A trustee's EVM key in another process. Its calls reject with SignerError. */
export interface RemoteCertificateSigner {
  readonly address: EvmAddress;
  /** Resolves only to a signature that it has verified. */
  signTyped(
    document: TypedDocument,
    domain: SigningDomain,
    options?: AbortOptions,
  ): Promise<Signature>;
  /** Tests the signer by signing a document that no contract accepts. */
  probe(options?: AbortOptions): Promise<void>;
  /** Why signing fails; null while it works. */
  readonly problem: string | null;
}

export type TrusteeSigner = CertificateSigner | RemoteCertificateSigner;

export const isRemoteSigner = (signer: TrusteeSigner): signer is RemoteCertificateSigner =>
  "signTyped" in signer;

/**
 * Signs an EIP-712 document with a local or remote key. If the document commits the trustee to an
 * outcome, write that outcome to the journal first, because a remote signer may sign even if its
 * reply is lost.
 */
export async function signDocument(
  signer: TrusteeSigner,
  document: TypedDocument,
  domain: SigningDomain,
  options?: AbortOptions,
): Promise<Signature> {
  return isRemoteSigner(signer)
    ? await signer.signTyped(document, domain, options)
    : signer.sign(signingDigest(document.id, domain));
}

/** Signs a trustee's votes with its Ed25519 network key. */
export interface VoteSigner {
  /** The trustee's Ed25519 public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** Returns a deterministic Ed25519 signature of 64 bytes. */
  sign(message: Uint8Array): Uint8Array;
}
