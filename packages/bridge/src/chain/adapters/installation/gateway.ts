// Reads the links of OpenZeppelin's `CrosschainLinked`, which trusts one gateway for each chain.

import type { Hex } from "@quorate/core/ports";
import {
  BaseError,
  concatHex,
  decodeAbiParameters,
  isHex,
  numberToHex,
  pad,
  parseAbiParameters,
  size,
  slice,
  toEventSelector,
} from "viem";
import type { LinkEvent } from "./link-history.ts";
import { inLowerCase, type ViewReader } from "./reader.ts";
import { closed, type Origins, type Receiver, type Rule } from "./verifiers.ts";

/** An ERC-7930 address begins with version 1, the chain's type and the length of the chain's id. */
const EVM_PREFIX = "0x00010000";
const HEADER_BYTES = 5;

/**
 * The event that links a chain. Its origin is the decimal chain id for an EVM chain, and the
 * ERC-7930 address prefix for any other.
 */
export const LINK_REGISTERED: LinkEvent = {
  name: "LinkRegistered",
  topic: toEventSelector("LinkRegistered(address,bytes)"),
  originOf(data: Hex): string | null {
    try {
      const [, counterpart] = decodeAbiParameters(parseAbiParameters("address, bytes"), data);
      const idBytes = Number(slice(counterpart, HEADER_BYTES - 1, HEADER_BYTES));
      const chain = slice(counterpart, 0, HEADER_BYTES + idBytes);
      const isEvm = chain.startsWith(EVM_PREFIX) && idBytes > 0;
      const id = isEvm ? String(BigInt(slice(chain, HEADER_BYTES))) : chain;
      return prefixOf(id) === chain ? id : chain;
    } catch (error) {
      if (error instanceof BaseError) return null;
      throw error;
    }
  },
};

function prefixOf(origin: string): Hex {
  if (isHex(origin)) return origin;
  const digits = numberToHex(BigInt(origin));
  const id = pad(digits, { size: size(digits) });
  return concatHex([EVM_PREFIX, numberToHex(size(id), { size: 1 }), id]);
}

/** The ERC-7930 address of an account on an EVM chain. */
export const interoperableAddressOf = (chainId: number, account: string): Hex =>
  concatHex([prefixOf(String(chainId)), "0x14", `0x${account.slice(2)}`]);

export class LinkedReceiver implements Receiver {
  readonly address: Hex;
  readonly origins: () => Promise<Origins>;
  readonly #reader: ViewReader;

  constructor(reader: ViewReader, address: Hex, origins: () => Promise<Origins>) {
    this.#reader = reader;
    this.address = address;
    this.origins = origins;
  }

  dependsOnDefault(): Promise<boolean> {
    return Promise.resolve(false);
  }

  async ruleOf(origin: string): Promise<Rule> {
    const reader = this.#reader;
    const link = await reader.values<[Hex, Hex]>(
      this.address,
      "getLink(bytes) returns (address, bytes)",
      concatHex([prefixOf(origin), "0x00"]),
    );
    if (link === null) return { kind: "unknown", address: this.address };
    const address = inLowerCase(link[0]);
    const counterpart = link[1];
    if (BigInt(address) === 0n) return { kind: "unlinked" };
    const remote = await reader.address(address, "remoteBridge()");
    const recorder = await reader.word(address, "recorder()");
    if (remote === null || recorder === null) return { kind: "other", address };
    const isSameChain = String(await reader.word(address, "sourceChainId()")) === origin;
    if (!isSameChain || (await reader.address(address, "bridge()")) !== this.address)
      return closed(`${address} is a gateway for another path`);
    return counterpart === concatHex([prefixOf(origin), "0x14", remote])
      ? { kind: "adapter", address, recorder }
      : closed(`the link names ${counterpart}, but the gateway's remoteBridge is ${remote}`);
  }
}
