import { secp256k1 } from "@noble/curves/secp256k1.js";
import { assert } from "@quorate/core";
import type { ChainSigner, Hex } from "@quorate/ports";
import { hexToBytes, keccak256 } from "viem";
import { type PrivateKeyAccount, privateKeyToAccount } from "viem/accounts";

import { addressHex, parseHex, toEvmAddress } from "../rpc/hex.ts";
import { KeyError } from "./key-error.ts";
import { signedTermsOf } from "./signed-terms.ts";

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
 * Signs EIP-1559 transactions with a key in memory. Deterministic (RFC 6979).
 * @throws KeyError KEY_INVALID.
 */
export function createLocalSigner(options: { readonly privateKey: string }): ChainSigner {
  const account = toAccount(options.privateKey);
  const address = toEvmAddress(account.address);
  return {
    address,
    kind: "local",
    sign: async (transaction, { signal } = {}) => {
      signal?.throwIfAborted();
      assert(
        transaction.nonce >= 0n && transaction.nonce <= BigInt(Number.MAX_SAFE_INTEGER),
        "a nonce must fit a safe integer",
      );
      const serialized = await account.signTransaction({
        type: "eip1559",
        chainId: transaction.chainId,
        nonce: Number(transaction.nonce),
        to: addressHex(transaction.to),
        data: transaction.data,
        value: transaction.valueWei,
        gas: transaction.gasLimit,
        maxFeePerGas: transaction.fees.maxFeePerGasWei,
        maxPriorityFeePerGas: transaction.fees.maxPriorityFeePerGasWei,
      });
      signal?.throwIfAborted();
      return { hash: keccak256(serialized), raw: hexToBytes(serialized) };
    },
    termsOf: (raw) => signedTermsOf(raw, addressHex(address)),
  };
}
