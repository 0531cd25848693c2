import { createPrivateKey, createPublicKey, type KeyObject, sign } from "node:crypto";
import { privateKeyFromRaw } from "@libp2p/crypto/keys";
import type { PeerId as Libp2pPeerId, PrivateKey } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import { assert, concatBytes, equalBytes, type PeerId, parsePeerId, peerIdOf } from "@quorate/core";
import { LRUCache } from "lru-cache";

/**
 * An Ed25519 peer id is the identity multihash (code 0, 36 bytes) of the protobuf
 * PublicKey{type: Ed25519, data: 32 bytes}. Everything but the key is constant.
 */
const MULTIHASH_PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20);
const MULTIHASH_BYTES = MULTIHASH_PREFIX.length + 32;
/** The DER header of a PKCS #8 Ed25519 private key; the 32-byte seed follows. */
const PKCS8_PREFIX = Uint8Array.from(Buffer.from("302e020100300506032b657004220420", "hex"));

function keyObjectOf(seed: Uint8Array): KeyObject {
  assert(seed instanceof Uint8Array && seed.length === 32, "an Ed25519 seed has 32 bytes");
  const der = Buffer.from(concatBytes(PKCS8_PREFIX, seed));
  return createPrivateKey({ key: der, format: "der", type: "pkcs8" });
}

function publicKeyOfSeed(seed: Uint8Array): Uint8Array {
  const spki = createPublicKey(keyObjectOf(seed)).export({ format: "der", type: "spki" });
  return Uint8Array.from(spki.subarray(spki.length - 32));
}

/** The peer id of an Ed25519 seed of 32 bytes. */
export function peerIdFromSeed(seed: Uint8Array): PeerId {
  return peerIdOf(publicKeyOfSeed(seed));
}

/** libp2p's form of a private key: the seed and the public key after it. */
export function privateKeyFromSeed(seed: Uint8Array): PrivateKey {
  const key = privateKeyFromRaw(concatBytes(seed, publicKeyOfSeed(seed)));
  // Import the key once. libp2p's own `sign` would import it again for each signature.
  const prepared = keyObjectOf(seed);
  key.sign = (data) => sign(null, data.subarray(), prepared);
  return key;
}

/**
 * Converts a libp2p peer id to Quorate's type. Null if its key is not Ed25519, in which case it
 * cannot be a trustee.
 */
export function toPeerId(peer: Libp2pPeerId): PeerId | null {
  if (peer.type !== "Ed25519") return null;
  const parsed = parsePeerId(peer.toString());
  return parsed.ok ? parsed.value : null;
}

/** Converts Quorate's peer id to libp2p's type. */
export function toLibp2pPeerId(peer: PeerId): Libp2pPeerId {
  return peerIdFromString(peer);
}

/**
 * The peer id in a message's `from` field. Null unless the bytes are exactly the canonical
 * multihash. libp2p accepts other encodings of the same id, but keeps only the decoded form. The
 * signed bytes could then not be rebuilt, so a forger's own signature would be useless as evidence.
 */
export function peerIdFromCanonicalMultihash(from: Uint8Array): PeerId | null {
  if (from.length !== MULTIHASH_BYTES) return null;
  if (!equalBytes(from.subarray(0, MULTIHASH_PREFIX.length), MULTIHASH_PREFIX)) return null;
  const key = latin1(from);
  const known = textOfMultihash.get(key);
  if (known !== undefined) return known;
  const peerId = peerIdOf(Uint8Array.from(from.subarray(MULTIHASH_PREFIX.length)));
  textOfMultihash.set(key, peerId);
  return peerId;
}

/**
 * Caches peer ids in text form, because every message names its author and base58 encoding costs
 * more than a hash.
 */
const textOfMultihash = new LRUCache<string, PeerId>({ max: 1_000 });

/** Converts bytes to a string with one character per byte, for use as a map key. */
export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");
}
