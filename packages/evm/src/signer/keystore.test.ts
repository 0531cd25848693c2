import { TEST_KEYSTORE } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { failureAs, secretFile as write, shown } from "../testing/test-world.ts";
import { decryptKeystore, readKeystore } from "./keystore.ts";
import { KeyError } from "./local-signer.ts";

const { key: KEY, password: PASSWORD } = TEST_KEYSTORE;
const ADDRESS = TEST_KEYSTORE.file.address;
const TEXT = JSON.stringify(TEST_KEYSTORE.file);

// Examples of the format that others made: its definition's own, and go-ethereum's.
const EXAMPLES = {
  pbkdf2: {
    password: "testpassword",
    key: "0x7a28b5ba57c53603b0b07b56bba752f7784bf506fa95edc395f5cf6c7514fe9d",
    file: {
      crypto: {
        cipher: "aes-128-ctr",
        cipherparams: { iv: "6087dab2f9fdbbfaddc31a909735c1e6" },
        ciphertext: "5318b4d5bcd28de64ee5559e671353e16f075ecae9f99c7a79a38af5f869aa46",
        kdf: "pbkdf2",
        kdfparams: {
          c: 262_144,
          dklen: 32,
          prf: "hmac-sha256",
          salt: "ae3cd4e7013836a3df6bd7241b12db061dbe2c6785853cce422d148a624ce0bd",
        },
        mac: "517ead924a9d0dc3124507e3393d175ce3ff7c1e96529c6c555ce9e51205e9b2",
      },
      id: "3198bc9c-6672-5ab3-d995-4942343ae5b6",
      version: 3,
    },
  },
  // Its key begins with a zero byte, which its maker left out.
  scrypt: {
    password: "foo",
    key: "0x00fa7b3db73dc7dfdf8c5fbdb796d741e4488628c41fc4febd9160a866ba0f35",
    file: {
      crypto: {
        cipher: "aes-128-ctr",
        cipherparams: { iv: "e0c41130a323adc1446fc82f724bca2f" },
        ciphertext: "9517cd5bdbe69076f9bf5057248c6c050141e970efa36ce53692d5d59a3984",
        kdf: "scrypt",
        kdfparams: {
          dklen: 32,
          n: 2,
          r: 8,
          p: 1,
          salt: "711f816911c92d649fb4c84b047915679933555030b3552c1212609b38208c63",
        },
        mac: "d5e116151c6aa71470e67a7d42c9620c75c4d23229847dcc127794f0732b0db5",
      },
      id: "fecfc4ce-e956-48fd-953b-30f8b52ed66c",
      version: 3,
    },
  },
} as const;

// The test key, sealed by node:crypto at geth's cost.
const GETH = {
  cipherparams: { iv: "dc80ec942ded2414f75d09e2e7d24129" },
  ciphertext: "6000d30a293025b6f96973afae5f376bbb9d260bfa5d00c15159ace9089671df",
  kdfparams: {
    dklen: 32,
    n: 262_144,
    r: 8,
    p: 1,
    salt: "6ddf080b89f7c5fd755ec8e76921a21b363e92631eb476ab267a7ded221be154",
  },
  mac: "8961b210ea6e22e8e2d2bad1ef6d6077e43398bb21e1b866721baf87e52a1f63",
};

const failure = failureAs(KeyError);
const WRONG = { code: "KEYSTORE_PASSWORD_WRONG" } as const;
const { crypto } = TEST_KEYSTORE.file;

// Changes of a cheap keystore, from the outside in. Undefined removes a field.
const inCrypto = (changes: object) => ({ crypto: { ...crypto, ...changes } });
const scrypt = (changes: object) => inCrypto({ kdfparams: { ...crypto.kdfparams, ...changes } });
const pbkdf2 = (c: number, prf: string) =>
  inCrypto({ kdf: "pbkdf2", kdfparams: { c, dklen: 32, prf, salt: "00" } });
const open = async (changes: object, password: string = PASSWORD) =>
  decryptKeystore(JSON.stringify({ ...TEST_KEYSTORE.file, ...changes }), password);

describe("a keystore", () => {
  test.each(["pbkdf2", "scrypt"] as const)("that others made with %s opens", (kdf) => {
    const { file, password, key } = EXAMPLES[kdf];
    expect(decryptKeystore(JSON.stringify(file), password)).toBe(key);
  });

  test.each([
    ["with geth's parameters", inCrypto(GETH)],
    ["of old geth", { crypto: undefined, Crypto: crypto, address: `0x${ADDRESS.toUpperCase()}` }],
    ["without an address", { address: undefined }],
  ])("%s opens", async (_what, changes) => {
    expect(await open(changes)).toBe(KEY);
  });

  test("does not open with another password, nor when it was changed", async () => {
    for (const wrong of ["", "correct horse", `${PASSWORD} `])
      await failure(open({}, wrong), WRONG);
    await failure(open(inCrypto({ ciphertext: "00".repeat(32) })), WRONG);
  });

  test("whose address is another account's is refused, and both are named", async () => {
    const address = "00".repeat(20);
    for (const named of [address, ADDRESS])
      await failure(open({ address }), { code: "KEYSTORE_ADDRESS_MISMATCH" }, named);
  });

  test.each<readonly [string, KeyError["code"], object]>([
    ["another version", "KEYSTORE_UNSUPPORTED", { version: 1 }],
    ["another cipher", "KEYSTORE_UNSUPPORTED", inCrypto({ cipher: "aes-256-cbc" })],
    ["another kdf", "KEYSTORE_UNSUPPORTED", inCrypto({ kdf: "argon2id" })],
    ["another prf", "KEYSTORE_UNSUPPORTED", pbkdf2(1, "hmac-sha1")],
    ["an n × r beyond the bound", "KEYSTORE_TOO_EXPENSIVE", scrypt({ n: 2 ** 20 })],
    ["a vast r", "KEYSTORE_TOO_EXPENSIVE", scrypt({ r: 2 ** 40 })],
    ["a vast p", "KEYSTORE_TOO_EXPENSIVE", scrypt({ p: 2 ** 40 })],
    ["too many rounds", "KEYSTORE_TOO_EXPENSIVE", pbkdf2(10_000_001, "hmac-sha256")],
    ["an n that is no power of two", "KEYSTORE_INVALID", scrypt({ n: 3 })],
    ["an n of one", "KEYSTORE_INVALID", scrypt({ n: 1 })],
    ["a negative p", "KEYSTORE_INVALID", scrypt({ p: -1 })],
    ["a short dklen", "KEYSTORE_INVALID", scrypt({ dklen: 16 })],
    ["a salt that is no hexadecimal", "KEYSTORE_INVALID", scrypt({ salt: "zz" })],
    ["a cut-off key", "KEYSTORE_INVALID", inCrypto({ ciphertext: "00".repeat(27) })],
    ["a cut-off mac", "KEYSTORE_INVALID", inCrypto({ mac: "00" })],
    ["no iv", "KEYSTORE_INVALID", inCrypto({ cipherparams: undefined })],
    ["no crypto", "KEYSTORE_INVALID", { crypto: undefined }],
    ["an address that is none", "KEYSTORE_INVALID", { address: 7 }],
  ])("with %s is refused as %s", async (_what, code, changes) => {
    await failure(open(changes), { code, retryable: false });
  });

  test("that is no JSON is refused without showing it", async () => {
    const error = await failure(() => decryptKeystore(KEY, PASSWORD), { code: "KEYSTORE_INVALID" });
    expect(shown(error)).not.toContain(KEY.slice(2, 20));
  });
});

describe("keystore files", () => {
  const load = async (file: Promise<string> | string, passwordFile: Promise<string>) =>
    readKeystore(await file, await passwordFile);

  test("open with the password of a file, whose line end is not part of it", async () => {
    for (const end of ["", "\n", "\r\n"])
      expect(await load(write(TEXT), write(PASSWORD + end))).toBe(KEY);
    await failure(load(write(TEXT), write(`${PASSWORD}\n\n`)), WRONG);
  });

  test("must both be closed to others, and of a sensible size", async () => {
    await failure(load(write(TEXT, 0o640), write(PASSWORD)), { code: "KEY_FILE_EXPOSED" });
    await failure(load(write(TEXT), write(PASSWORD, 0o604)), { code: "KEY_FILE_EXPOSED" });
    await failure(load(`${await write(TEXT)}.none`, write(PASSWORD)), {
      code: "KEY_FILE_UNREADABLE",
    });
    await failure(load(write(" ".repeat(20_000)), write(PASSWORD)), { code: "KEY_INVALID" });
    await failure(load(write(TEXT), write("x".repeat(2_000))), { code: "KEY_INVALID" });
  });

  test("that fail show neither key nor password", async () => {
    const error = await failure(load(write(TEXT), write("another horse")));
    for (const secret of [KEY.slice(2, 20), PASSWORD, "another horse"])
      expect(shown(error)).not.toContain(secret);
  });
});
