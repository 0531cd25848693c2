import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from "node:crypto";
import { assert, hexToBytes, type Verify } from "@quorate/core";
import type { VoteSigner } from "@quorate/core/ports";

// The DER that goes before the raw 32 bytes (RFC 8410).
const PKCS8_PREFIX = hexToBytes("302e020100300506032b657004220420");
const SPKI_PREFIX = hexToBytes("302a300506032b6570032100");
// Parsing a key costs as much as a verification. Tests use a few hundred keys at most.
const CACHED_KEYS_MAX = 1_024;

const publicKeys = new Map<string, KeyObject>();

function publicKeyObject(publicKey: Uint8Array): KeyObject {
  const name = Buffer.from(publicKey).toString("latin1");
  const known = publicKeys.get(name);
  if (known !== undefined) return known;
  const der = Buffer.concat([SPKI_PREFIX, publicKey]);
  const key = createPublicKey({ key: der, format: "der", type: "spki" });
  if (publicKeys.size >= CACHED_KEYS_MAX) publicKeys.clear();
  publicKeys.set(name, key);
  return key;
}

/**
 * Ed25519 by Node itself, for tests of the rules: no native module to load. Good
 * for honest keys only; the cluster's own verifier is stricter about odd ones.
 */
export const nodeVerify: Verify = (publicKey, message, signature) =>
  publicKey.length === 32 &&
  signature.length === 64 &&
  verify(null, message, publicKeyObject(publicKey), signature);

/** A signer with the key of a 32-byte seed. */
export function nodeVoteSigner(seed: Uint8Array): VoteSigner {
  assert(seed.length === 32, "an Ed25519 seed has 32 bytes");
  const pkcs8 = Buffer.concat([PKCS8_PREFIX, seed]);
  const key = createPrivateKey({ key: pkcs8, format: "der", type: "pkcs8" });
  const der = createPublicKey(key).export({ format: "der", type: "spki" });
  return {
    publicKey: Uint8Array.from(der.subarray(SPKI_PREFIX.length)),
    sign: (message) => Uint8Array.from(sign(null, message, key)),
  };
}
