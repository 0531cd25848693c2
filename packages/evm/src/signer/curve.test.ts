import { hexToBytes } from "@quorate/core";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { ORDER } from "../testing/test-world.ts";
import { curve, loadNativeCurve, PORTABLE_CURVE } from "./curve.ts";

const hasAddon = ["linux-x64", "darwin-arm64"].includes(`${process.platform}-${process.arch}`);
const PRIME = 2n ** 256n - 2n ** 32n - 977n;
const EDGES = [0n, 1n, 5n, ORDER / 2n, ORDER / 2n + 1n, ORDER - 1n, ORDER, PRIME, 2n ** 256n - 1n];

const wordOf = (number: bigint) => hexToBytes(number.toString(16).padStart(64, "0"));
const wordsIn = (min: bigint, max: bigint) => fc.bigInt({ min, max }).map(wordOf);
const anyWords = fc.oneof(
  fc.constantFrom(...EDGES).map(wordOf),
  fc.uint8Array({ minLength: 32, maxLength: 32 }),
);

function outcomeOf(call: () => unknown) {
  try {
    return call();
  } catch {
    return "refused";
  }
}

describe.runIf(hasAddon)("libsecp256k1", () => {
  const native = loadNativeCurve();

  test("is used where its package has an addon", () => {
    expect(native).not.toBeNull();
    expect(curve()).not.toBe(PORTABLE_CURVE);
  });

  // A hash is never above the order. For such a digest the two would choose different nonces.
  test("signs the same bytes as the portable curve", async () => {
    await fc.assert(
      fc.property(wordsIn(0n, ORDER - 1n), wordsIn(1n, ORDER - 1n), (digest, key) => {
        const signature = native.sign(digest, key);
        expect(signature).toEqual(PORTABLE_CURVE.sign(digest, key));
        expect(native.recover(digest, signature)).toEqual(
          PORTABLE_CURVE.recover(digest, signature),
        );
      }),
      { numRuns: 30 },
    );
  });

  test("recovers the same keys, and refuses the same signatures", async () => {
    const seen = new Set();
    await fc.assert(
      fc.property(
        anyWords,
        anyWords,
        anyWords,
        fc.integer({ min: -1, max: 1 }),
        (digest, r, s, recovery) => {
          const signature = { rs: Uint8Array.of(...r, ...s), recovery };
          const outcome = outcomeOf(() => native.recover(digest, signature));
          expect(outcome).toEqual(outcomeOf(() => PORTABLE_CURVE.recover(digest, signature)));
          seen.add(typeof outcome);
        },
      ),
      { numRuns: 300 },
    );
    expect(seen).toEqual(new Set(["string", "object"]));
  });

  test("refuses the same inputs of a wrong length, and a signature whose key is no point", () => {
    const [digest, key] = [wordOf(7n), wordOf(9n)];
    const signature = native.sign(digest, key);
    // With the generator as R, and s equal to the digest, the key is the point at infinity.
    const generatorX = wordOf(0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798n);
    const infinite = { rs: Uint8Array.of(...generatorX, ...digest), recovery: 0 };
    for (const one of [native, PORTABLE_CURVE]) {
      const outcomes = [
        () => one.sign(digest.subarray(1), key),
        () => one.sign(digest, wordOf(ORDER)),
        () => one.recover(digest.subarray(1), signature),
        () => one.recover(digest, { ...signature, rs: signature.rs.subarray(1) }),
        () => one.recover(digest, infinite),
      ].map(outcomeOf);
      expect(new Set(outcomes)).toEqual(new Set(["refused"]));
    }
  });
});
