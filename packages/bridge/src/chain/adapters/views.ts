// The view functions of the adapters and their bridges. They take and return only 32-byte words.

import type { AbortOptions, Hex } from "@quorate/core/ports";
import { type AgreedChain, passing } from "@quorate/evm";
import { concatHex, numberToHex, toFunctionSelector } from "viem";
import { type ContractAt, callAt } from "../consumer/consumer-views.ts";

/** A number, an address or a hash. */
export type Word = bigint | number | string;

export interface ReadOptions extends AbortOptions {
  /** The default is the newest block. */
  readonly block?: bigint | number;
}

/** The Solidity struct `MessagePath.Path`. */
export interface MessagePath {
  readonly origin: number;
  readonly sender: Hex;
  readonly destination: number;
  readonly recipient: Hex;
}

export const encodeWords = (words: readonly Word[]): Hex =>
  concatHex(words.map((word) => numberToHex(BigInt(word), { size: 32 })));

export const addressIn = (word: bigint): Hex =>
  numberToHex(BigInt.asUintN(160, word), { size: 20 });

export function contractAt(chain: AgreedChain, address: string, options: ReadOptions): ContractAt {
  return { read: chain.contractReader(options), address, block: options.block ?? "latest" };
}

/**
 * Calls a view, and returns the words of its result. Empty if the contract lacks the view, or
 * reverts.
 * @param signature such as `delivered(bytes32)`
 */
export async function callView(
  contract: ContractAt,
  signature: string,
  args: readonly Word[] = [],
): Promise<readonly bigint[]> {
  const data = await callAt(
    contract,
    concatHex([toFunctionSelector(signature), encodeWords(args)]),
  );
  return (data.slice(2).match(/.{64}/g) ?? []).map((word) => BigInt(`0x${word}`));
}

/** The first word of a view that the contract is known to have. @throws ChainError */
export async function requireView(
  contract: ContractAt,
  signature: string,
  args: readonly Word[],
): Promise<bigint> {
  const [word] = await callView(contract, signature, args);
  if (word !== undefined) return word;
  throw passing(
    "NO_CONTRACT",
    `${contract.address} does not answer ${signature} at block ${contract.block}: an endpoint may be behind`,
  );
}

/**
 * Reads the origin, sender, destination and recipient that an adapter serves. Null if the contract
 * has no such `path` view.
 */
export async function readMessagePath(adapter: ContractAt): Promise<MessagePath | null> {
  const [origin, sender, destination, recipient, surplus] = await callView(adapter, "path()");
  if (sender === undefined || recipient === undefined || surplus !== undefined) return null;
  return {
    origin: Number(origin),
    sender: addressIn(sender),
    destination: Number(destination),
    recipient: addressIn(recipient),
  };
}
