// Reads which DVNs a LayerZero application has configured at its libraries.

import type { Hex } from "@quorate/core/ports";
import { toEventSelector } from "viem";
import { addressIn, callView, readMessagePath } from "../views.ts";
import type { LinkEvent } from "./link-history.ts";
import { inLowerCase, type ViewReader } from "./reader.ts";
import { anyOf, closed, type Origins, type Receiver, type Rule, threshold } from "./verifiers.ts";

/** A library's `UlnConfig`, with the defaults filled in. */
export interface DvnConfig {
  readonly confirmations: bigint;
  readonly optionalNeeded: number;
  readonly required: readonly Hex[];
  readonly optional: readonly Hex[];
}

export const PEER_SET: LinkEvent = {
  name: "PeerSet",
  topic: toEventSelector("PeerSet(uint32,bytes32)"),
  originOf: (data) =>
    data.length === 2 + 128 ? String(BigInt.asUintN(32, BigInt(data.slice(0, 66)))) : null,
};

/**
 * Reads an application's DVN configuration for a remote chain. Null if the library is not a ULN, or
 * has no configuration for that chain.
 */
export async function readDvnConfig(
  reader: ViewReader,
  library: Hex,
  application: Hex,
  remote: number,
): Promise<DvnConfig | null> {
  const answer = await reader.values<[DvnConfig]>(
    library,
    "getUlnConfig(address, uint32) returns ((uint64 confirmations, uint8 requiredCount, uint8 optionalCount, uint8 optionalNeeded, address[] required, address[] optional))",
    application,
    remote,
  );
  if (answer === null) return null;
  const [{ required, optional, ...numbers }] = answer;
  return { ...numbers, required: required.map(inLowerCase), optional: optional.map(inLowerCase) };
}

export class LayerZeroReceiver implements Receiver {
  readonly address: Hex;
  readonly origins: () => Promise<Origins>;
  readonly #reader: ViewReader;
  readonly #endpoint: Hex;

  constructor(reader: ViewReader, address: Hex, endpoint: Hex, origins: () => Promise<Origins>) {
    this.#reader = reader;
    this.address = address;
    this.#endpoint = endpoint;
    this.origins = origins;
  }

  /**
   * The verifiers that a message from this origin needs. After the application changes its receive
   * library, LayerZero also accepts the previous library for a grace period.
   */
  async ruleOf(origin: string): Promise<Rule> {
    const { address } = this;
    const reader = this.#reader;
    const peer = await reader.word(address, "peers(uint32)", origin);
    if (peer === 0n) return { kind: "unlinked" };
    const current = await this.#libraryOf(origin);
    if (current === null) return { kind: "unknown", address: this.#endpoint };
    const previous = current.isDefault
      ? await reader.address(this.#endpoint, "defaultReceiveLibraryTimeout(uint32)", origin)
      : await reader.address(
          this.#endpoint,
          "receiveLibraryTimeout(address,uint32)",
          address,
          origin,
        );
    const rules = [await this.#ruleAt(current.address, Number(origin), peer)];
    if (previous !== null && previous !== current.address) {
      const view = "isValidReceiveLibrary(address,uint32,address)";
      const isValid = await reader.word(this.#endpoint, view, address, origin, previous);
      if (isValid !== 0n) rules.push(await this.#ruleAt(previous, Number(origin), peer));
    }
    return anyOf(rules);
  }

  async dependsOnDefault(origin: string): Promise<boolean> {
    return (await this.#libraryOf(origin))?.isDefault ?? false;
  }

  async #libraryOf(origin: string): Promise<{ address: Hex; isDefault: boolean } | null> {
    const [library, isDefault] = await callView(
      this.#reader.at(this.#endpoint),
      "getReceiveLibrary(address,uint32)",
      [this.address, origin],
    );
    return library === undefined
      ? null
      : { address: addressIn(library), isDefault: isDefault === 1n };
  }

  async #ruleAt(library: Hex, origin: number, peer: bigint | null): Promise<Rule> {
    const reader = this.#reader;
    const config = await readDvnConfig(reader, library, this.address, origin);
    if (config === null) return { kind: "unknown", address: library };
    const ruleOfDvn = async (address: Hex): Promise<Rule> => {
      const path = await readMessagePath(reader.at(address));
      const recorder = path && (await reader.word(address, "recorder()"));
      if (path === null || recorder === null)
        return { kind: (await reader.hasCode(address)) ? "other" : "account", address };
      const isSender = peer === null || peer === BigInt(path.sender);
      if (path.origin !== origin || !isSender || path.recipient !== this.address)
        return closed(`${address} is an adapter for another path`);
      if ((await reader.address(address, "receiveLibrary()")) !== library)
        return closed(`${address} is an adapter for another receive library than ${library}`);
      const vouched = (await reader.word(address, "confirmationsMax()")) ?? 0n;
      return vouched < config.confirmations
        ? closed(`${address} vouches for only ${vouched} of ${config.confirmations} confirmations`)
        : { kind: "adapter", address, recorder };
    };
    const rules = await Promise.all(config.required.map(ruleOfDvn));
    if (config.optional.length > 0)
      rules.push(
        threshold(config.optionalNeeded, await Promise.all(config.optional.map(ruleOfDvn))),
      );
    return threshold(rules.length, rules);
  }
}
