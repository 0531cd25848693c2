import { pbkdf2Sync, scryptSync } from "node:crypto";
import { setFlagsFromString } from "node:v8";
import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import { parseSavedJson } from "@quorate/platform/files";
import * as Keystore from "ox/Keystore";
import { pad, toHex } from "viem";
import { z } from "zod";
import { readSecretFile } from "./key-file.ts";
import { KeyError, toAccount } from "./local-signer.ts";

// Opens the encrypted JSON keystore that geth, besu and foundry write ("Web3 Secret Storage",
// version 3). The library ox decrypts it, but checks neither the file's shape nor the cost of its
// key derivation, so this module does.

const KEYSTORE_BYTES_MAX = 16_384;
const PASSWORD_BYTES_MAX = 1_024;
/** Of the derived key, only these first bytes are used. */
const KEY_BYTES = 32;
// The scrypt limits: twice geth's default memory (128 × n × r bytes) and four times its work. More
// would hang the process or exhaust the machine's memory.
const SCRYPT_NR_MAX = 2 ** 22;
const SCRYPT_NRP_MAX = 2 ** 23;
// Maximum PBKDF2 iterations: about 40 times the usual number.
const PBKDF2_ROUNDS_MAX = 10_000_000;

// The schema uses these `KeyError` codes as its error messages. Any other schema error becomes
// KEYSTORE_INVALID.
const UNSUPPORTED = "KEYSTORE_UNSUPPORTED";
const TOO_EXPENSIVE = "KEYSTORE_TOO_EXPENSIVE";

const hex = (bytesMin: number, bytesMax = bytesMin) =>
  z
    .string()
    .regex(new RegExp(`^(0x)?([0-9a-f]{2}){${bytesMin},${bytesMax}}$`, "i"))
    .transform((text) => text.toLowerCase().replace(/^0x/, ""));
const count = z.int().positive();
const derivation = z.object({ salt: hex(1, 256), dklen: z.int().min(32).max(64) });
const sealed = z.object({
  cipher: z.literal("aes-128-ctr", UNSUPPORTED),
  cipherparams: z.object({ iv: hex(16) }),
  // Some early clients left out a key's leading zeros.
  ciphertext: hex(28, 32),
  mac: hex(32),
});
const scrypt = sealed.extend({
  kdf: z.literal("scrypt"),
  kdfparams: derivation
    .extend({ n: count.refine((n) => n > 1 && Number.isInteger(Math.log2(n))), r: count, p: count })
    .refine(({ n, r, p }) => n * r <= SCRYPT_NR_MAX && n * r * p <= SCRYPT_NRP_MAX, TOO_EXPENSIVE),
});
const pbkdf2 = sealed.extend({
  kdf: z.literal("pbkdf2"),
  kdfparams: derivation.extend({
    prf: z.literal("hmac-sha256", UNSUPPORTED),
    c: count.max(PBKDF2_ROUNDS_MAX, TOO_EXPENSIVE),
  }),
});
const keystoreSchema = z.object({
  crypto: z.looseObject({}).pipe(z.discriminatedUnion("kdf", [scrypt, pbkdf2], UNSUPPORTED)),
  version: z.literal(3, UNSUPPORTED),
  id: z.string().catch(""),
  address: hex(20).optional(),
});

/**
 * Opens a version 3 keystore (scrypt or pbkdf2). Blocks the thread for up to seconds, so call it at start-up.
 * @throws KeyError KEYSTORE_*; none holds the key or the password.
 */
export function decryptKeystore(text: string, password: string): Hex {
  const keystore = parseKeystore(text);
  let privateKey: Hex;
  try {
    privateKey = pad(Keystore.decrypt(keystore, deriveKey(keystore, password)));
  } catch {
    throw new KeyError(
      "KEYSTORE_PASSWORD_WRONG",
      "the keystore can't be decrypted: the password is wrong, or the file was changed",
    );
  }
  const address = toAccount(privateKey).address.slice(2).toLowerCase();
  if (keystore.address !== undefined && keystore.address !== address) {
    throw new KeyError(
      "KEYSTORE_ADDRESS_MISMATCH",
      `the keystore names the account 0x${keystore.address}, but the key in it is that of 0x${address}`,
    );
  }
  return privateKey;
}

/**
 * Derives the key with OpenSSL where possible. Start-up runs without V8's optimizing compilers, so
 * JavaScript would take minutes.
 */
function deriveKey(keystore: z.infer<typeof keystoreSchema>, password: string): Keystore.Key {
  const { kdf, kdfparams } = keystore.crypto;
  const salt = Buffer.from(kdfparams.salt, "hex");
  if (kdf === "pbkdf2") return toHex(pbkdf2Sync(password, salt, kdfparams.c, KEY_BYTES, "sha256"));
  const { n, r, p } = kdfparams;
  // OpenSSL's scrypt enforces RFC 7914's limit on n, which keystores with r = 1 often exceed. Those
  // use the JavaScript fallback.
  if (n < 2 ** (16 * r))
    return toHex(scryptSync(password, salt, KEY_BYTES, { N: n, r, p, maxmem: 2 ** 32 }));
  setFlagsFromString("--maglev --turbofan");
  return Keystore.toKey(keystore, { password });
}

/**
 * Opens a keystore file with the password from another file (its final line end is not part of it).
 * Both must be readable by their owner alone.
 * @throws KeyError KEY_FILE_*, KEY_INVALID or KEYSTORE_*; none holds the key or the password.
 */
export function readKeystore(file: string, passwordFile: string): Hex {
  const { text } = readSecretFile(file, "keystore", KEYSTORE_BYTES_MAX);
  const saved = readSecretFile(passwordFile, "password file", PASSWORD_BYTES_MAX);
  // Try the password with and without a byte order mark. The mark is part of the password if a tool
  // created the keystore from this file, but not if an editor added it later.
  const readings = [saved.text, saved.bytes.toString("utf8")];
  const typed = readings.map((reading) => reading.replace(/\r?\n$/, ""));
  // ethers normalises a password before it uses it. geth and foundry do not.
  const passwords = [...new Set([...typed, ...typed.map((one) => one.normalize("NFKC"))])];
  for (;;) {
    try {
      return decryptKeystore(text, passwords.shift() ?? "");
    } catch (error) {
      if (!(error instanceof KeyError)) throw error;
      const isWrong = error.code === "KEYSTORE_PASSWORD_WRONG";
      if (isWrong && passwords.length > 0) continue;
      const hint = isWrong
        ? `. Spaces and blank lines in ${passwordFile} are part of the password`
        : "";
      throw new KeyError(error.code, `${file}: ${error.message}${hint}`);
    }
  }
}

function parseKeystore(text: string): z.infer<typeof keystoreSchema> {
  // Don't use `JSON.parse` directly, because its error would quote the file's content.
  const json = parseSavedJson(text);
  if (!json.ok)
    throw new KeyError(
      "KEYSTORE_INVALID",
      `the file is not a version 3 keystore: it ${json.error}`,
    );
  const file = json.value;
  // Old geth keystores capitalize the field as `Crypto`.
  const parsed = keystoreSchema.safeParse(isRecord(file) && { crypto: file["Crypto"], ...file });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = issue?.path.join(".") || "content";
  if (issue?.message === UNSUPPORTED)
    throw new KeyError(UNSUPPORTED, `the keystore's ${field} is not supported`);
  if (issue?.message === TOO_EXPENSIVE)
    throw new KeyError(
      TOO_EXPENSIVE,
      `the keystore's ${field} would make decryption too expensive`,
    );
  throw new KeyError("KEYSTORE_INVALID", `the file is not a version 3 keystore: bad ${field}`);
}
