import type { EvmAddress, Signature, Verify } from "@quorate/core";

/**
 * The one Ed25519 implementation. Libraries differ on edge cases (small-order
 * keys, S not below L), and two verdicts on the same bytes would split the cluster.
 */
export interface Ed25519 {
  /** Whether the signature is valid. Never throws: malformed keys and signatures are simply invalid. */
  readonly verify: Verify;
}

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
