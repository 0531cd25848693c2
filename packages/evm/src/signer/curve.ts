import { createECDH } from "node:crypto";
import { createRequire } from "node:module";
import { secp256k1 } from "@noble/curves/secp256k1.js";
import { assert, bytesToHex, type EvmAddress, keccak256 } from "@quorate/core";
import { toEvmAddress } from "../rpc/hex.ts";

const DIGEST_BYTES = 32;
const ADDRESS_BYTES = 20;

export interface CurveSignature {
  /** r and s, 32 bytes each. */
  readonly rs: Uint8Array;
  /** Which of the two possible public keys has signed: 0 or 1. */
  readonly recovery: number;
}

/** ECDSA on secp256k1, over digests of 32 bytes. */
export interface Curve {
  /** Deterministic (RFC 6979), with s in the lower half. */
  sign(digest: Uint8Array, privateKey: Uint8Array): CurveSignature;
  /** The signer's public key, uncompressed. Throws if no key can have made the signature. */
  recover(digest: Uint8Array, signature: CurveSignature): Uint8Array;
}

/** The part of the package `secp256k1` that is used here. */
interface Addon {
  ecdsaSign(digest: Uint8Array, key: Uint8Array): { signature: Uint8Array; recid: number };
  ecdsaRecover(rs: Uint8Array, recid: number, digest: Uint8Array, compressed: false): Uint8Array;
}

/**
 * Loads libsecp256k1, which takes about 0.1 ms per operation. Null if its package has no native
 * addon for this system.
 */
export function loadNativeCurve(): Curve | null {
  const require = createRequire(import.meta.url);
  try {
    // The package's main file would fall back on `elliptic`, which is not installed.
    const addon: Addon = require("secp256k1/bindings.js");
    return {
      sign: (digest, privateKey) => {
        const { signature, recid } = addon.ecdsaSign(digest, privateKey);
        return { rs: signature, recovery: recid };
      },
      recover: (digest, { rs, recovery }) => addon.ecdsaRecover(rs, recovery, digest, false),
    };
  } catch {
    return null;
  }
}

/** The JavaScript fallback for libsecp256k1. It takes 4 to 15 ms per operation. */
export const PORTABLE_CURVE: Curve = {
  sign: (digest, privateKey) => {
    assert(digest.length === DIGEST_BYTES, "a digest has 32 bytes");
    const signed = secp256k1.sign(digest, privateKey, { prehash: false, format: "recovered" });
    const [recovery = 0] = signed;
    return { rs: signed.subarray(1), recovery };
  },
  recover: (digest, { rs, recovery }) => {
    assert(digest.length === DIGEST_BYTES, "a digest has 32 bytes");
    const signature = secp256k1.Signature.fromBytes(rs).addRecoveryBit(recovery);
    return signature.recoverPublicKey(digest).toBytes(false);
  },
};

let loaded: Curve | undefined;

/** The fastest implementation available. It is loaded on first use, because loading takes 20 ms. */
export function curve(): Curve {
  loaded ??= loadNativeCurve() ?? PORTABLE_CURVE;
  return loaded;
}

/** @param publicKey uncompressed: a format byte followed by 64 bytes */
export function addressOfPublicKey(publicKey: Uint8Array): EvmAddress {
  return toEvmAddress(`0x${bytesToHex(keccak256(publicKey.subarray(1)).slice(-ADDRESS_BYTES))}`);
}

/** Derives the address with OpenSSL, so that start-up need not load either curve implementation. */
export function addressOfPrivateKey(privateKey: Uint8Array): EvmAddress {
  const pair = createECDH("secp256k1");
  pair.setPrivateKey(privateKey);
  return addressOfPublicKey(pair.getPublicKey());
}
