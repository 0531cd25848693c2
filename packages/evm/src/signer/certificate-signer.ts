import { bytesToHex, hexToBytes, parseSignature, type Recover, unwrap } from "@quorate/core";
import type { CertificateSigner } from "@quorate/core/ports";

import { addressOfPrivateKey, addressOfPublicKey, curve } from "./curve.ts";
import { parsePrivateKey } from "./local-signer.ts";

// This module does not use viem, because viem signs and recovers asynchronously, and the code that
// verifies the trustees' signatures is synchronous.

/**
 * The contract expects a signature's last byte to be 27 or 28, whereas the curve's recovery id is 0
 * or 1.
 */
const V_OFFSET = 27;
/** Half of the curve's order. */
const S_MAX = 0x7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0n;

/**
 * Signs digests for the recorder contract with a key in memory. Signatures are deterministic (RFC
 * 6979), with s in the lower half.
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
 * Recovers the signer's address, or returns null for an invalid signature. A signature with s in
 * the upper half is refused: the contract would accept it, but stored signatures must have one
 * canonical form so that they can be compared.
 */
export const recoverSigner: Recover = (digest, signature) => {
  try {
    const bytes = hexToBytes(signature.slice(2));
    const [v = 0, ...rest] = bytes.subarray(64);
    const rs = bytes.subarray(0, 64);
    const isHighS = BigInt(`0x${bytesToHex(rs.subarray(32))}`) > S_MAX;
    // The curve also has the recovery ids 2 and 3, but the contract does not accept them.
    if (rest.length > 0 || v > V_OFFSET + 1 || isHighS) return null;
    return addressOfPublicKey(curve().recover(digest, { rs, recovery: v - V_OFFSET }));
  } catch {
    // Malformed, or no point of the curve has this r.
    return null;
  }
};
