import { secp256k1 } from "@noble/curves/secp256k1.js";
import { assert, type EvmAddress } from "@quorate/core";
import type {
  AbortOptions,
  ChainSigner,
  Hex,
  SignedTerms,
  UnsignedTransaction,
} from "@quorate/core/ports";
import {
  bytesToHex,
  hexToBytes,
  parseTransaction,
  recoverTransactionAddress,
  serializeTransaction,
  type TransactionSerializedEIP1559,
} from "viem";
import { type PrivateKeyAccount, privateKeyToAccount } from "viem/accounts";
import { addressHex, keccakOfHex, parseHex } from "../rpc/hex.ts";
import { addressOfPrivateKey, curve } from "./curve.ts";

/**
 * A key could not be used: its file is unreadable, readable by others, or has no valid key, or the
 * keystore can't be decrypted. The message and cause never contain any part of the key or the
 * password.
 */
export class KeyError extends Error {
  override readonly name = "KeyError";
  readonly code:
    | "KEY_INVALID"
    | "KEY_FILE_UNREADABLE"
    | "KEY_FILE_EXPOSED"
    /** Not a version 3 keystore, or a broken one. */
    | "KEYSTORE_INVALID"
    /** A cipher or key derivation that is not known here. */
    | "KEYSTORE_UNSUPPORTED"
    /** Opening it would take more memory or time than any honest keystore does. */
    | "KEYSTORE_TOO_EXPENSIVE"
    | "KEYSTORE_PASSWORD_WRONG"
    /** The decrypted key does not belong to the address that the keystore names. */
    | "KEYSTORE_ADDRESS_MISMATCH";
  readonly retryable = false;
  constructor(code: KeyError["code"], message: string) {
    super(message);
    this.code = code;
  }
}

/** A private key in hexadecimal, with or without 0x. @throws KeyError KEY_INVALID. */
export function parsePrivateKey(text: string): Hex {
  const key = parseHex(text.startsWith("0x") ? text : `0x${text}`);
  if (key?.length === 66 && secp256k1.utils.isValidSecretKey(hexToBytes(key))) return key;
  throw new KeyError(
    "KEY_INVALID",
    "the EVM private key must be 32 bytes in hexadecimal, from 1 up to the curve's order (it is not shown)",
  );
}

/** The account of a private key, given as `parsePrivateKey` reads it. @throws KeyError KEY_INVALID. */
export function toAccount(privateKey: string): PrivateKeyAccount {
  return privateKeyToAccount(parsePrivateKey(privateKey));
}

/**
 * A `ChainSigner` that may be asked to sign a deployment, whose `to` is null. Only the local signer
 * supports that.
 */
export interface CallSigner {
  readonly address: EvmAddress;
  sign(transaction: UnsignedCall, options?: AbortOptions): ReturnType<ChainSigner["sign"]>;
}

type UnsignedCall = Omit<UnsignedTransaction, "to"> & { readonly to: EvmAddress | null };

/**
 * Signs EIP-1559 transactions with a key in memory. Deterministic (RFC 6979).
 * @throws KeyError KEY_INVALID.
 */
export function createLocalSigner(options: { readonly privateKey: string }): ChainSigner {
  const key = hexToBytes(parsePrivateKey(options.privateKey));
  const address = addressOfPrivateKey(key);
  return {
    address,
    kind: "local",
    sign: async (transaction: UnsignedCall, { signal } = {}) => {
      signal?.throwIfAborted();
      const fields = {
        type: "eip1559",
        chainId: transaction.chainId,
        nonce: safeNonceOf(transaction),
        to: transaction.to && addressHex(transaction.to),
        data: transaction.data,
        value: transaction.valueWei,
        gas: transaction.gasLimit,
        maxFeePerGas: transaction.fees.maxFeePerGasWei,
        maxPriorityFeePerGas: transaction.fees.maxPriorityFeePerGasWei,
      } as const;
      const digest = hexToBytes(keccakOfHex(serializeTransaction(fields)));
      const { rs, recovery: yParity } = curve().sign(digest, key);
      const r = bytesToHex(rs.subarray(0, 32));
      const s = bytesToHex(rs.subarray(32));
      const serialized = serializeTransaction(fields, { r, s, yParity });
      return { hash: keccakOfHex(serialized), raw: hexToBytes(serialized) };
    },
    termsOf: (raw) => signedTermsOf(raw, addressHex(address)),
  };
}

export function safeNonceOf({ nonce }: { readonly nonce: bigint }): number {
  assert(nonce >= 0n && Number.isSafeInteger(Number(nonce)), "a nonce must fit a safe integer");
  return Number(nonce);
}

export function isEip1559(raw: Hex): raw is TransactionSerializedEIP1559 {
  return raw.startsWith("0x02") && raw.length % 2 === 0;
}

/** A transaction with the account that has signed it. Rejects when it can't be decoded. */
export async function decodeSigned(raw: TransactionSerializedEIP1559) {
  const signed = parseTransaction(raw);
  const sender = parseHex(await recoverTransactionAddress({ serializedTransaction: raw }));
  return { signed, sender };
}

/**
 * The chain id, nonce, gas limit and fees of a raw transaction. Null unless `from` has signed it.
 */
export async function signedTermsOf(bytes: Uint8Array, from: Hex): Promise<SignedTerms | null> {
  const raw = bytesToHex(bytes);
  if (!isEip1559(raw)) return null;
  const decoded = await decodeSigned(raw).catch(() => null);
  if (decoded === null || decoded.sender !== from) return null;
  const { chainId, nonce = 0, gas = 0n, maxFeePerGas = 0n } = decoded.signed;
  const { maxPriorityFeePerGas = 0n } = decoded.signed;
  const fees = { maxFeePerGasWei: maxFeePerGas, maxPriorityFeePerGasWei: maxPriorityFeePerGas };
  return { chainId, nonce: BigInt(nonce), gasLimit: gas, fees };
}
