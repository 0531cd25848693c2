import * as fc from "fast-check";
import { _SHA256 } from "@noble/hashes/sha2.js";
import { base58 } from "@scure/base";
import { describe, expect, it, vi } from "vitest";
import { bytesToHex, equalBytes, fromBase64, hash, toBase64, utf8 } from "./bytes.ts";
import { forAll } from "./testing/fixtures.ts";

const bytes = fc.uint8Array({ maxLength: 200 });

describe("base64", () => {
  it.each([
    ["", ""],
    ["f", "Zg=="],
    ["fo", "Zm8="],
    ["foo", "Zm9v"],
    ["foob", "Zm9vYg=="],
    ["fooba", "Zm9vYmE="],
    ["foobar", "Zm9vYmFy"],
  ])("agrees with RFC 4648 on %j", (text, encoded) => {
    expect(toBase64(utf8(text))).toBe(encoded);
    expect(fromBase64(encoded)).toEqual(utf8(text));
  });

  it("reads back what it wrote", async () => {
    await forAll(100, bytes, (input) => {
      expect(fromBase64(toBase64(input))).toEqual(input);
    });
  });

  it("has one text for each byte string: what decodes, encodes to the same text", async () => {
    const texts = fc
      .array(fc.constantFrom("A", "B", "Q", "g", "w", "/", "+", "=", "-", "_", " ", "\n"), {
        maxLength: 8,
      })
      .map((chars) => chars.join(""));
    await forAll(2_000, texts, (text) => {
      const decoded = fromBase64(text);
      if (decoded !== null) expect(toBase64(decoded)).toBe(text);
    });
  });

  it.each(["Zg", "Zg=", "Zh==", "Zm9=", "Z===", "====", "Zg==Zg==", "Zm9v\n", "Zm_v", "Zm9\u0176"])(
    "refuses %j",
    (text) => {
      expect(fromBase64(text)).toBeNull();
    },
  );
});

describe("base58.encode", () => {
  it.each([
    [[], ""],
    [[0], "1"],
    [[0, 0, 1], "112"],
    [[0x61], "2g"],
    [[0x62, 0x62, 0x62], "a3gV"],
    [[0x51, 0x6b, 0x6f, 0xcd, 0x0f], "ABnLTmg"],
    [[0, 0, 0, 0, 0, 0, 0, 0, 0, 0], "1111111111"],
  ])("agrees with the Bitcoin vectors on %j", (input, text) => {
    expect(base58.encode(Uint8Array.from(input))).toBe(text);
  });
});

describe("hash", () => {
  it("is BLAKE3-256 of the joined parts", () => {
    expect(bytesToHex(hash())).toBe(
      "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262",
    );
    expect(bytesToHex(hash(utf8("abc")))).toBe(
      "6437b3ac38465133ffb63b75273a8db548c558465d79db03fd359c6cd5bd9d85",
    );
    expect(hash(utf8("a"), utf8("bc"))).toEqual(hash(utf8("abc")));
  });
});

describe("equalBytes", () => {
  it("is true for equal content only", async () => {
    await forAll(100, bytes, bytes, (a, b) => {
      expect(equalBytes(a, b)).toBe(bytesToHex(a) === bytesToHex(b));
      expect(equalBytes(a, Uint8Array.from(a))).toBe(true);
    });
  });
});

it("SHA-256 runs in JavaScript only until the hashes are compiled, even at its first use", async () => {
  // A copy of the module that no other test has used.
  const { hashesCompiled, sha256 } = await import("./bytes.ts?unused");
  await hashesCompiled();
  using plain = vi.spyOn(_SHA256.prototype, "process");
  expect(bytesToHex(sha256(utf8("abc")))).toMatch(/^ba7816bf/);
  expect(plain).not.toHaveBeenCalled();
});

it("a failed compilation of the hashes is an error that says what to do", async () => {
  const cause = new RangeError("Out of memory");
  using _instantiate = vi.spyOn(WebAssembly, "instantiate").mockRejectedValue(cause);
  const { hashesCompiled } = await import("./bytes.ts?failing");
  await expect(hashesCompiled()).rejects.toMatchObject({
    message: expect.stringMatching(/^WebAssembly.* does not run.*ulimit -v/),
    cause,
  });
});
