import sodium from "sodium-native";
import { PUBLIC_KEY_BYTES } from "./ed25519.ts";

// libsodium's sealed boxes, addressed to an Ed25519 key through its X25519 form. Anyone can seal a
// box, so a box proves nothing about its sender.

/** Encrypts a message so that only the holder of this Ed25519 key can read it. */
export function sealBox(message: Uint8Array, publicKey: Uint8Array): Uint8Array {
  const sealed = new Uint8Array(message.length + sodium.crypto_box_SEALBYTES);
  sodium.crypto_box_seal(sealed, message, toX25519(publicKey));
  return sealed;
}

/**
 * Decrypts a sealed box. Null if it is for another key, or was changed.
 * @param seed the recipient's Ed25519 seed
 */
export function openBox(sealed: Uint8Array, seed: Uint8Array): Uint8Array | null {
  if (sealed.length < sodium.crypto_box_SEALBYTES) return null;
  const publicKey = new Uint8Array(PUBLIC_KEY_BYTES);
  const signingKey = sodium.sodium_malloc(sodium.crypto_sign_SECRETKEYBYTES);
  sodium.crypto_sign_seed_keypair(publicKey, signingKey, seed);
  const secretKey = sodium.sodium_malloc(sodium.crypto_box_SECRETKEYBYTES);
  sodium.crypto_sign_ed25519_sk_to_curve25519(secretKey, signingKey);
  const message = new Uint8Array(sealed.length - sodium.crypto_box_SEALBYTES);
  const isOpen = sodium.crypto_box_seal_open(message, sealed, toX25519(publicKey), secretKey);
  return isOpen ? message : null;
}

function toX25519(publicKey: Uint8Array): Uint8Array {
  const converted = new Uint8Array(sodium.crypto_box_PUBLICKEYBYTES);
  sodium.crypto_sign_ed25519_pk_to_curve25519(converted, publicKey);
  return converted;
}
