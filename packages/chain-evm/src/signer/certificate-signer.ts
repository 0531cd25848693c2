import { createECDH } from "node:crypto";
import { secp256k1 } from "@noble/curves/secp256k1.js";
import {
  bytesToHex,
  type EvmAddress,
  hexToBytes,
  keccak256,
  parseSignature,
  type Recover,
  unwrap,
} from "@quorate/core";
import type { CertificateSigner } from "@quorate/ports";

import { toEvmAddress } from "../rpc/hex.ts";
import { parsePrivateKey } from "./local-signer.ts";

// Not by viem: its signing and recovery are asynchronous, and what t trustees signed is checked in synchronous rules.

/** The last byte of a signature is 27 or 28, as the contract wants it; the curve's own are 0 and 1. */
const V_OFFSET = 27;
const ADDRESS_BYTES = 20;

/**
 * Signs what the contract checks with a key in memory. Deterministic (RFC 6979), s in the lower half.
 * @param options.privateKey 32 bytes in hexadecimal, with or without 0x
 * @throws KeyError KEY_INVALID.
 */
export function createCertificateSigner({
  privateKey,
}: {
  readonly privateKey: string;
}): CertificateSigner {
  const key = hexToBytes(parsePrivateKey(privateKey).slice(2));
  // By OpenSSL: the library would first fill its tables, a tenth of a node's start.
  const pair = createECDH("secp256k1");
  pair.setPrivateKey(key);
  return {
    address: addressOf(pair.getPublicKey()),
    sign: (digest) => {
      const signed = secp256k1.sign(digest, key, { prehash: false, format: "recovered" });
      // The curve's library writes the recovery bit first, the contract reads it last.
      const [recovery = 0] = signed;
      const v = bytesToHex(Uint8Array.of(V_OFFSET + recovery));
      return unwrap(parseSignature(`0x${bytesToHex(signed.subarray(1))}${v}`));
    },
  };
}

/**
 * Whose signature this is; null when it is nobody's. One with s in the upper half is nobody's: the contract would take it,
 * but what is stored and compared has one form only.
 */
export const recoverSigner: Recover = (digest, signature) => {
  try {
    const bytes = hexToBytes(signature.slice(2));
    const [v = 0, ...rest] = bytes.subarray(64);
    const parsed = secp256k1.Signature.fromBytes(bytes.subarray(0, 64)).addRecoveryBit(
      v - V_OFFSET,
    );
    // The curve has recoveries of 2 and 3 too, the contract has not.
    if (rest.length > 0 || v > V_OFFSET + 1 || parsed.hasHighS()) return null;
    return addressOf(parsed.recoverPublicKey(digest).toBytes(false));
  } catch {
    // Malformed, or no point of the curve has this r.
    return null;
  }
};

/** @param publicKey uncompressed: 65 bytes, the first of which only says so */
function addressOf(publicKey: Uint8Array): EvmAddress {
  return toEvmAddress(`0x${bytesToHex(keccak256(publicKey.subarray(1)).slice(-ADDRESS_BYTES))}`);
}
