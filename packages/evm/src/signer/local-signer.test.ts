import { tmpdir } from "node:os";
import { AssertionError } from "@quorate/core";
import * as fc from "fast-check";
import { bytesToHex, keccak256, parseTransaction, recoverTransactionAddress } from "viem";
import { describe, expect, test } from "vitest";
import {
  ADDRESS,
  failureAs,
  KEY,
  secretFile as file,
  shown,
  transaction,
} from "../testing/test-world.ts";
import { loadKeyFile } from "./key-file.ts";
import { createLocalSigner, KeyError, toAccount } from "./local-signer.ts";

const failure = failureAs(KeyError);
const INVALID = { code: "KEY_INVALID" } as const;

describe("a local signer", () => {
  const signer = createLocalSigner({ privateKey: KEY });

  test("signs exactly the transaction it was given, the same each time", async () => {
    const { hash, raw } = await signer.sign(transaction);
    const serialized = bytesToHex(raw);
    expect(hash).toBe(keccak256(serialized));
    expect(parseTransaction(serialized)).toMatchObject({
      type: "eip1559",
      chainId: 31_337,
      nonce: 7,
      to: transaction.to,
      data: "0xdeadbeef",
      gas: 100_000n,
      maxFeePerGas: 30n,
      maxPriorityFeePerGas: 2n,
    });
    const sender = await recoverTransactionAddress({
      serializedTransaction: `0x02${serialized.slice(4)}`,
    });
    expect([sender.toLowerCase(), signer.address]).toEqual([ADDRESS, ADDRESS]);
    expect(await createLocalSigner({ privateKey: KEY }).sign(transaction)).toEqual({ hash, raw });
  });

  test("signs the same bytes as viem", async () => {
    const account = toAccount(KEY);
    const amounts = fc.bigInt({ min: 0n, max: 2n ** 64n });
    await fc.assert(
      fc.property(fc.nat(), amounts, fc.uint8Array(), async (nonce, gas, bytes) => {
        const data = bytesToHex(bytes);
        const { raw } = await signer.sign({
          ...transaction,
          nonce: BigInt(nonce),
          gasLimit: gas,
          data,
        });
        const { chainId, to, valueWei: value } = transaction;
        const fees = { maxFeePerGas: 30n, maxPriorityFeePerGas: 2n };
        const fields = { chainId, to, value, nonce, gas, data, ...fees };
        expect(bytesToHex(raw)).toBe(await account.signTransaction(fields));
      }),
      { numRuns: 30 },
    );
  });

  // Endpoints refuse a number with a leading zero byte, and one signature in a hundred has such a number.
  test.for(["r", "s"])("writes a short %s as viem does", async (field) => {
    for (let nonce = 0n; ; nonce++) {
      const raw = bytesToHex((await signer.sign({ ...transaction, nonce })).raw);
      const parsed = parseTransaction(raw);
      if (BigInt(parsed[field]) >= 2n ** 248n) continue;
      const { r: _r, s: _s, v: _v, yParity: _yParity, ...fields } = parsed;
      return expect(raw).toBe(await toAccount(KEY).signTransaction(fields));
    }
  });

  test("reads what it has signed, and nothing else", async () => {
    const { raw } = await signer.sign(transaction);
    const { chainId, nonce, gasLimit, fees } = transaction;
    expect(await signer.termsOf(raw)).toEqual({ chainId, nonce, gasLimit, fees });
    const other = createLocalSigner({ privateKey: "22".repeat(32) });
    expect(await other.termsOf(raw)).toBeNull();
    const changed = raw.with(20, (raw[20] ?? 0) ^ 1);
    for (const bytes of [changed, raw.subarray(1), raw.subarray(0, 60), new Uint8Array(0)])
      expect(await signer.termsOf(bytes)).toBeNull();
  });

  test("refuses a nonce that a number cannot hold", async () => {
    const tooLarge = { ...transaction, nonce: 2n ** 53n };
    await expect(signer.sign(tooLarge)).rejects.toBeInstanceOf(AssertionError);
  });

  test("does not sign when aborted", async () => {
    const reason = new Error("no more");
    await expect(signer.sign(transaction, { signal: AbortSignal.abort(reason) })).rejects.toBe(
      reason,
    );
  });

  test("does not show its key", () => {
    const shown = JSON.stringify(signer) + String(Object.values(signer));
    expect(shown).not.toContain(KEY.slice(2));
  });

  test.each([
    ["too short", KEY.slice(0, -2)],
    ["not hexadecimal", `0x${"zz".repeat(32)}`],
    ["zero", `0x${"00".repeat(32)}`],
    ["beyond the curve's order", `0x${"ff".repeat(32)}`],
  ])("refuses a key that is %s, without showing it", async (_why, bad) => {
    const error = await failure(() => createLocalSigner({ privateKey: bad }), INVALID);
    expect(shown(error)).not.toContain(bad.slice(2));
  });
});

describe("a key file", () => {
  test("is read with or without 0x and a line end", async () => {
    expect(await loadKeyFile(await file(`${KEY}\n`, 0o600))).toBe(KEY);
    expect(await loadKeyFile(await file(KEY.slice(2), 0o400))).toBe(KEY);
  });

  test.each([0o640, 0o604, 0o620, 0o610])("with mode %o is refused", async (mode) => {
    const loading = loadKeyFile(await file(KEY, mode));
    const error = await failure(loading, { code: "KEY_FILE_EXPOSED" }, "chmod 600");
    expect(error.message).not.toContain(KEY.slice(2, 12));
  });

  test("that holds no key is refused, without showing what it holds", async () => {
    const error = await failure(loadKeyFile(await file("correct horse battery")), INVALID);
    expect(error.message).not.toContain("horse");
    await failure(loadKeyFile(await file("ab".repeat(200))), INVALID);
  });

  test("that is not there, or is a directory, is named with the reason", async () => {
    await failure(
      loadKeyFile(`${await file("")}.none`),
      { code: "KEY_FILE_UNREADABLE" },
      "does not exist",
    );
    await failure(loadKeyFile(tmpdir()), { code: "KEY_FILE_UNREADABLE" });
  });

  test.each(["", "0x", "/etc/quorate/0x"])("a key after %j is not repeated", async (before) => {
    await expect(loadKeyFile(before + "ab".repeat(32))).rejects.toThrow(
      /^(?!.*abab).*looks like a key/,
    );
  });
});
