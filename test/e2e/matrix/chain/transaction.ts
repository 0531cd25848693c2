import type { Signature } from "@quorate/core";
import { recoverSigner } from "@quorate/evm";
import { type Hex, keccak256, parseTransaction, serializeTransaction } from "viem";

export interface Transaction {
  readonly hash: Hex;
  readonly from: string;
  /** Null creates a contract. */
  readonly to: string | null;
  readonly nonce: number;
  readonly data: Hex;
  readonly value: bigint;
  readonly gas: bigint;
  readonly maxFee: bigint;
  readonly tip: bigint;
}

/** A transaction reaches several endpoints, often many times, and its sender is slow to recover. */
const known = new Map<Hex, Transaction>();

/** Decodes a signed transaction of EIP-1559. */
export function readTransaction(raw: Hex): Transaction {
  const transaction = known.get(raw) ?? decode(raw);
  known.set(raw, transaction);
  return transaction;
}

function decode(raw: Hex): Transaction {
  const { r = "0x", s = "0x", v: _, yParity = 0, ...fields } = parseTransaction(raw);
  const digest = keccak256(serializeTransaction(fields), "bytes");
  return {
    hash: keccak256(raw),
    from: signerOf(digest, BigInt(r), BigInt(s), 27n + BigInt(yParity)) ?? "",
    to: fields.to?.toLowerCase() ?? null,
    nonce: fields.nonce ?? 0,
    data: fields.data ?? "0x",
    value: fields.value ?? 0n,
    gas: fields.gas ?? 0n,
    maxFee: fields.maxFeePerGas ?? 0n,
    tip: fields.maxPriorityFeePerGas ?? 0n,
  };
}

/** Null for a signature that fits no key. */
export function signerOf(digest: Uint8Array, r: bigint, s: bigint, v: bigint): string | null {
  const digits = (word: bigint): string => word.toString(16).padStart(64, "0");
  return recoverSigner(digest, `0x${digits(r)}${digits(s)}${v.toString(16)}` as Signature);
}
