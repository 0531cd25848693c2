import {
  bytesToHex,
  type EvmAddress,
  equalBytes,
  LIMITS,
  type Recover,
  type Verify,
} from "@quorate/core";
import { LRUCache } from "lru-cache";

/**
 * Maximum length of a cached message. The signed Merkle root of a batch of votes is shorter, and
 * longer messages are rare.
 */
const MESSAGE_BYTES_MAX = 64;

const remembering = new WeakSet<Verify>();

/**
 * Wraps `verify` with a cache of valid signatures. All votes of one gossip message share one
 * signature, but are read from etcd separately. Idempotent.
 */
export function verifyOnce(verify: Verify): Verify {
  if (remembering.has(verify)) return verify;
  const valid = new LRUCache<number, readonly Uint8Array[]>({ max: LIMITS.validSignaturesMax });
  const once: Verify = (...signed) => {
    const [, message, signature] = signed;
    const slot = signature.slice(0, 3).reduce((sum, byte) => sum * 256 + byte, 0);
    const known = valid.get(slot);
    if (known?.every((bytes, i) => equalBytes(bytes, signed[i] as Uint8Array))) return true;
    if (!verify(...signed)) return false;
    const copies = (): Uint8Array[] => signed.map((bytes) => new Uint8Array(bytes));
    if (message.length <= MESSAGE_BYTES_MAX) valid.set(slot, copies());
    return true;
  };
  remembering.add(once);
  return once;
}

/**
 * Wraps `recover` with a cache of signers, because a certificate is verified when it is made and
 * again before it is sent.
 */
export function recoverOnce(recover: Recover): Recover {
  const signers = new LRUCache<string, EvmAddress>({ max: LIMITS.validSignaturesMax });
  return (digest, signature) => {
    const key = signature + bytesToHex(digest);
    const signer = signers.get(key) ?? recover(digest, signature);
    if (signer !== null) signers.set(key, signer);
    return signer;
  };
}
