import { bytesToHex, hexToBytes, parseSignature, type Recover, unwrap } from "@quorate/core";
import type { CertificateSigner } from "@quorate/ports";

import { addressOfPrivateKey, addressOfPublicKey, curve } from "./curve.ts";
import { parsePrivateKey } from "./local-signer.ts";

// Not by viem: its signing and recovery are asynchronous, and what t trustees signed is checked in synchronous rules.

/** The last byte of a signature is 27 or 28, as the contract wants it; the curve's own are 0 and 1. */
const V_OFFSET = 27;
/** Half of the curve's order. */
const S_MAX = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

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
  return {
    address: addressOfPrivateKey(key),
    sign: (digest) => {
      const { rs, recovery } = curve().sign(digest, key);
      return unwrap(parseSignature(`0x${bytesToHex(rs)}${(V_OFFSET + recovery).toString(16)}`));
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
    const rs = bytes.subarray(0, 64);
    const isHighS = BigInt(`0x${bytesToHex(rs.subarray(32))}`) > S_MAX;
    // The curve has recoveries of 2 and 3 too, the contract has not.
    if (rest.length > 0 || v > V_OFFSET + 1 || isHighS) return null;
    return addressOfPublicKey(curve().recover(digest, { rs, recovery: v - V_OFFSET }));
  } catch {
    // Malformed, or no point of the curve has this r.
    return null;
  }
};
