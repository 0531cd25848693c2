import {
  type EvmAddress,
  type Signature,
  type SigningDomain,
  signingDigest,
  type TypedDocument,
} from "@quorate/core";
import type { AbortOptions } from "./lifecycle.ts";

/** A trustee's EVM key: signs what the contract checks. In memory, and never slow. */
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
  /** Signs a document that no contract accepts. */
  probe(options?: AbortOptions): Promise<void>;
  /** Why signing fails; null while it works. */
  readonly problem: string | null;
}

export type TrusteeSigner = CertificateSigner | RemoteCertificateSigner;

export const isRemoteSigner = (signer: TrusteeSigner): signer is RemoteCertificateSigner =>
  "signTyped" in signer;

/** Journal what a document binds to before this call: a remote signer may sign and lose its answer. */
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
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  /** 64 bytes; deterministic. */
  sign(message: Uint8Array): Uint8Array;
}
