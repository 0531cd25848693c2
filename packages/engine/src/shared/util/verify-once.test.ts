import { expect, test } from "vitest";
import { verifyOnce } from "./verify-once.ts";

test("a valid signature is verified once, and counts for no other key, message or signature", () => {
  const [key, message, signature] = [32, 52, 64].map((length) => new Uint8Array(length)) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  let verifications = 0;
  const verify = verifyOnce((...parts) => {
    verifications++;
    return parts.every((bytes) => bytes.every((byte) => byte === 0));
  });
  expect([verify(key, message, signature), verify(key, message, signature)]).toEqual([true, true]);
  expect(verifications).toBe(1);
  // In place: what is remembered must be a copy.
  for (const bytes of [key, message, signature]) {
    bytes[20] = 1;
    expect([verify(key, message, signature), verify(key, message, signature)]).not.toContain(true);
    bytes[20] = 0;
  }
});
