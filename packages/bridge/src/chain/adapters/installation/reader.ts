import type { AbortOptions, Hex } from "@quorate/core/ports";
import { type AgreedChain, codeAt, passing, type ReadContract, readAgreed } from "@quorate/evm";
import {
  type AbiFunction,
  BaseError,
  decodeAbiParameters,
  encodeFunctionData,
  parseAbiItem,
} from "viem";
import { type ContractAt, callAt } from "../../consumer/consumer-views.ts";
import { addressIn, callView, type Word } from "../views.ts";

/** A route's source and its consumer, each with its chain. */
export type RouteEnds = Readonly<
  Record<"source" | "destination", { readonly chain: AgreedChain; readonly address: string }>
>;

/**
 * Maximum view calls per check, enough for 100 origins. An application's owner chooses the modules,
 * and could nest them endlessly.
 */
const CALLS_MAX = 3_000;

/**
 * Calls contracts' view functions for one check of an installation. Answers are cached, because
 * origins share most of their modules.
 */
export class ViewReader {
  readonly #read: ReadContract;
  readonly #answers = new Map<string, Promise<Hex>>();
  readonly #codes = new Map<Hex, Promise<boolean>>();
  readonly #chain: AgreedChain;
  readonly #options: AbortOptions;
  #calls = 0;

  constructor(chain: AgreedChain, options: AbortOptions) {
    this.#chain = chain;
    this.#options = options;
    const read = chain.contractReader(options);
    this.#read = (call, block) => {
      // Count cached calls too, or modules that refer to each other would be followed for ever.
      if (++this.#calls > CALLS_MAX)
        throw passing(
          "NO_CONTRACT",
          `reading the application's verification rules takes over ${CALLS_MAX} calls`,
        );
      const key = call.to + call.data;
      const answer = this.#answers.get(key) ?? read(call, block);
      this.#answers.set(key, answer);
      return answer;
    };
  }

  at(address: string): ContractAt {
    return { read: this.#read, address, block: "latest" };
  }

  hasCode(address: Hex): Promise<boolean> {
    const answer =
      this.#codes.get(address) ??
      readAgreed(
        this.#chain.pool,
        "code",
        async (call) => (await codeAt(call, address, "latest")) !== "0x",
        this.#options,
      );
    this.#codes.set(address, answer);
    return answer;
  }

  /** The first word of the answer. Null if the contract lacks the view function, or reverts. */
  async word(address: Hex, signature: string, ...args: readonly Word[]): Promise<bigint | null> {
    const [word = null] = await callView(this.at(address), signature, args);
    return word;
  }

  /**
   * The address that a view returns. Null if the view is missing, reverts, or returns the zero
   * address.
   */
  async address(address: Hex, signature: string, ...args: readonly Word[]): Promise<Hex | null> {
    const word = await this.word(address, signature, ...args);
    return word === null || word === 0n ? null : addressIn(word);
  }

  /**
   * Calls a view that returns lists or bytes. Null if the answer does not have the declared types.
   * @param declaration such as `domains() returns (uint32[])`
   */
  async values<Values extends readonly unknown[]>(
    address: Hex,
    declaration: string,
    ...args: readonly unknown[]
  ): Promise<Values | null> {
    const view = parseAbiItem(`function ${declaration}`) as AbiFunction;
    const data = await callAt(this.at(address), encodeFunctionData({ abi: [view], args }));
    try {
      return decodeAbiParameters(view.outputs, data) as Values;
    } catch (error) {
      if (error instanceof BaseError) return null;
      throw error;
    }
  }
}

/** Lower-cases an address, because viem decodes addresses with checksum casing. */
export const inLowerCase = (address: Hex): Hex => addressIn(BigInt(address));
