import { bytesToHex as plainHex, hexToBytes, type Signature } from "@quorate/core";
import { bytesToHex } from "viem";
import { sign } from "viem/accounts";
import { expect, test } from "vitest";
import { parseHex } from "../rpc/hex.ts";
import { KEY, mirrored, ORDER } from "../testing/test-world.ts";
import { createCertificateSigner, recoverSigner } from "./certificate-signer.ts";
import { createLocalSigner, KeyError } from "./local-signer.ts";
import * as fc from "fast-check";

const words = fc.uint8Array({ minLength: 32, maxLength: 32 });
const keys = fc.bigInt({ min: 1n, max: ORDER - 1n }).map((n) => n.toString(16).padStart(64, "0"));

test("any key signs any digest as viem does, and is recovered from it", async () => {
  await fc.assert(
    fc.property(keys, words, async (key, digest) => {
      const signer = createCertificateSigner({ privateKey: key });
      const signature = signer.sign(digest);
      const privateKey = parseHex(`0x${key}`) ?? "0x";
      expect(signature).toBe(await sign({ hash: bytesToHex(digest), privateKey, to: "hex" }));
      expect(signer.address).toBe(createLocalSigner({ privateKey: key }).address);
      expect(recoverSigner(digest, signature)).toBe(signer.address);
      // The contract takes this one too; here each signature has one form.
      expect(recoverSigner(digest, mirrored(signature))).toBeNull();
    }),
    { numRuns: 30 },
  );
});

test("what is no signature is nobody's, and never throws", async () => {
  const signer = createCertificateSigner({ privateKey: KEY });
  const digest = hexToBytes("07".repeat(32));
  const signature = signer.sign(digest);
  const broken: readonly Signature[] = [
    `0x${"00".repeat(64)}1b`,
    `0x${"ff".repeat(64)}1b`,
    // No point has this r.
    `0x${"05".padStart(64, "0")}${"01".padStart(64, "0")}1b`,
    `${signature}00`,
    `0x${signature.slice(2, -2)}1a`,
    `0x${signature.slice(2, -2)}1d`,
    "0x",
    "0xzz",
  ];
  for (const one of broken) expect(recoverSigner(digest, one)).toBeNull();
  await fc.assert(
    fc.property(words, words, words, (r, s, other) => {
      const recovered = recoverSigner(other, `0x${plainHex(r)}${plainHex(s)}1c`);
      expect(recovered).not.toBe(signer.address);
    }),
    { numRuns: 50 },
  );
});

test("a bad key is refused without being shown", () => {
  for (const privateKey of ["", "0x12", "0".repeat(64), ORDER.toString(16), "zz".repeat(32)]) {
    const make = () => createCertificateSigner({ privateKey });
    expect(make).toThrow(KeyError);
    if (privateKey !== "") expect(make).not.toThrow(privateKey);
  }
});
