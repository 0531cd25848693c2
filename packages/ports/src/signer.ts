import type { EvmAddress, Signature } from "@quorate/core";

/** A trustee's EVM key: signs what the contract checks. In memory, and never slow. */
export interface CertificateSigner {
  readonly address: EvmAddress;
  /** @param digest 32 bytes, from `signingDigest` */
  sign(digest: Uint8Array): Signature;
}

/** Signs a trustee's votes with its Ed25519 network key. */
export interface VoteSigner {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  /** 64 bytes; deterministic. */
  sign(message: Uint8Array): Uint8Array;
}
