// Reads a consumer's settings: from the contract once it is deployed, and from the file before that.

import { type ContractAt, integerOf, readWord } from "@quorate/bridge/chain";
import { isRecord } from "@quorate/core";
import type { Hex } from "@quorate/core/ports";
import type { BridgeFile } from "../../bridge-file.ts";
import { addressOfWord, argumentNamed } from "../adapter-path.ts";
import { type BridgeAccess, isAddress } from "../compare.ts";

/** A deployed or planned consumer, to be compared with the contracts that it works with. */
export interface Consumer extends BridgeAccess {
  /** The consumer's deployed or planned address. Null if there is neither. */
  readonly address: string | null;
  /** The deployed consumer contract. Null before the deployment. */
  readonly deployed: ContractAt | null;
  /** The data of the transaction that is about to deploy the consumer. */
  readonly plannedCode: Hex | undefined;
  /** The contract at `source.address`. */
  readonly source: ContractAt;
}

/** An address or a number among the file's arguments, which may be a member of a struct. */
function plannedSetting({ bridge }: BridgeFile, name: string): bigint | null {
  for (const group of [bridge.arguments, ...Object.values(bridge.arguments).filter(isRecord)]) {
    const value = argumentNamed(group, name);
    if (value !== undefined) return isAddress(value) ? BigInt(value) : integerOf(value);
  }
  return null;
}

/**
 * Reads a setting from the deployed consumer, or before the deployment from the file. Null if the
 * consumer has no such setting, or no view for it.
 */
export async function readSetting(
  { file, deployed }: Consumer,
  name: string,
): Promise<bigint | null> {
  return deployed === null ? plannedSetting(file, name) : await readWord(deployed, name);
}

/**
 * Converts a word to a contract address. Null if it exceeds 160 bits, or is in the precompiles'
 * range, where a call would fail.
 */
export function contractAddressOf(word: bigint | null): string | null {
  if (word === null || word < 2n ** 16n || word >= 2n ** 160n) return null;
  return addressOfWord(word);
}
