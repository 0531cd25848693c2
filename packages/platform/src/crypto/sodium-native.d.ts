/** The part of sodium-native that is used here; the package ships no types. */
declare module "sodium-native" {
  interface Sodium {
    readonly crypto_sign_SECRETKEYBYTES: number;
    readonly crypto_box_PUBLICKEYBYTES: number;
    readonly crypto_box_SECRETKEYBYTES: number;
    readonly crypto_box_SEALBYTES: number;
    crypto_sign_ed25519_pk_to_curve25519(converted: Uint8Array, publicKey: Uint8Array): void;
    crypto_sign_ed25519_sk_to_curve25519(converted: Uint8Array, secretKey: Uint8Array): void;
    crypto_box_seal(sealed: Uint8Array, message: Uint8Array, publicKey: Uint8Array): void;
    crypto_box_seal_open(
      message: Uint8Array,
      sealed: Uint8Array,
      publicKey: Uint8Array,
      secretKey: Uint8Array,
    ): boolean;
    sodium_malloc(size: number): Buffer;
    randombytes_buf(buffer: Uint8Array): void;
    crypto_sign_seed_keypair(publicKey: Uint8Array, secretKey: Uint8Array, seed: Uint8Array): void;
    crypto_sign_detached(signature: Uint8Array, message: Uint8Array, secretKey: Uint8Array): void;
    crypto_aead_chacha20poly1305_ietf_encrypt(...parts: (Uint8Array | null)[]): number;
    crypto_aead_chacha20poly1305_ietf_decrypt(...parts: (Uint8Array | null)[]): number;
    crypto_sign_verify_detached(
      signature: Uint8Array,
      message: Uint8Array,
      publicKey: Uint8Array,
    ): boolean;
  }
  const sodium: Sodium;
  export = sodium;
}
