import type { Hex, SignedTerms } from "@quorate/ports";
import {
  bytesToHex,
  parseTransaction,
  recoverTransactionAddress,
  type TransactionSerializedEIP1559,
} from "viem";
import { parseHex } from "../rpc/hex.ts";

export function isEip1559(raw: Hex): raw is TransactionSerializedEIP1559 {
  return raw.startsWith("0x02") && raw.length % 2 === 0;
}

/** A transaction with the account that has signed it. Rejects when it can't be decoded. */
export async function decodeSigned(raw: TransactionSerializedEIP1559) {
  const signed = parseTransaction(raw);
  const sender = parseHex(await recoverTransactionAddress({ serializedTransaction: raw }));
  return { signed, sender };
}

/** What `from` has signed in these bytes; null when it has not signed them. */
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
