import sodium from "sodium-native";

/** Length of an Ed25519 public key, in bytes. */
export const PUBLIC_KEY_BYTES = 32;
/** Length of an Ed25519 signature, in bytes. */
export const SIGNATURE_BYTES = 64;

/**
 * The only Ed25519 verifier that the cluster uses. Libraries differ on edge cases, and nodes that
 * disagreed about a signature would diverge.
 *
 * It is strict, and rejects an S that is not below the group order, a public key or R of small
 * order, and a non-canonical public key. For an input of the wrong length it returns false, and
 * never throws.
 */
export function verifyEd25519(
  publicKey: Uint8Array,
  message: Uint8Array,
  signature: Uint8Array,
): boolean {
  // The native binding throws on a wrong length, but callers only need to know whether the
  // signature is valid.
  if (!isBytes(publicKey, PUBLIC_KEY_BYTES)) return false;
  if (!isBytes(signature, SIGNATURE_BYTES)) return false;
  if (!(message instanceof Uint8Array)) return false;
  return sodium.crypto_sign_verify_detached(signature, message, publicKey);
}

function isBytes(value: unknown, length: number): value is Uint8Array {
  return value instanceof Uint8Array && value.length === length;
}
