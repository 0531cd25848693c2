import { createCipheriv, randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { chaCha20Poly1305 } from "./cipher.ts";

test.each([0, 1, 1_500])("%d bytes are sealed as OpenSSL does, and opened only unchanged", (n) => {
  const [plaintext, nonce, data, key] = [
    randomBytes(n),
    randomBytes(12),
    randomBytes(n % 7),
    randomBytes(32),
  ];
  const other = createCipheriv("chacha20-poly1305", key, nonce, { authTagLength: 16 });
  other.setAAD(data, { plaintextLength: n });
  const sealed = Buffer.concat([other.update(plaintext), other.final(), other.getAuthTag()]);
  expect(chaCha20Poly1305.encrypt(plaintext, nonce, data, key)).toEqual(sealed);
  expect(chaCha20Poly1305.decrypt(sealed, nonce, data, key)).toEqual(plaintext);
  const changed = sealed.map((byte, at) => (at === 0 ? byte ^ 1 : byte));
  for (const bad of [changed, sealed.subarray(1)])
    expect(() => chaCha20Poly1305.decrypt(bad, nonce, data, key)).toThrow();
});
