import { ChainError, type Clock, SILENT } from "@quorate/core/ports";
import { AgreedChain } from "@quorate/evm";
import type { Finding } from "../chain/adapters/installation/findings.ts";
import { Installation } from "../chain/adapters/installation/installation.ts";
import type { ConsumerChain } from "../chain/consumer/read-consumer.ts";

export interface InstallationLook {
  readonly findings: Finding[];
  readonly problem: string | null;
}

interface Entry {
  readonly installation: Installation;
  look: Promise<InstallationLook>;
  /** When the cached result expires. Infinite while a read is in progress. */
  freshUntilMs: number;
}

/**
 * How long a result is cached, in ms. An observer whose request timed out retries within this time,
 * and gets the result.
 */
const FRESH_MS = 90_000;
const TIMEOUT_MS = 10_000;
/** Maximum cached consumers, matching the limit on one trustee's routes. */
const CONSUMERS_MAX = 32;

/**
 * Checks for the node's observers whether adapters are installed correctly, using a majority of the
 * node's endpoints.
 */
export class Installations {
  readonly #settings: ConsumerChain;
  readonly #clock: Clock;
  /** Ordered with the least recently requested consumer first. */
  readonly #entries = new Map<string, Entry>();
  #chain: AgreedChain | null = null;

  constructor(settings: ConsumerChain, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
  }

  lookAt(address: string): Promise<InstallationLook> {
    const { rpcUrls, chainId } = this.#settings;
    this.#chain ??= new AgreedChain(
      { rpcUrls, chainId, timeoutMs: TIMEOUT_MS },
      { clock: this.#clock, logger: SILENT },
      "majority",
    );
    const entry = this.#entries.get(address) ?? {
      installation: new Installation(this.#chain, address),
      look: Promise.resolve({ findings: [], problem: null }),
      freshUntilMs: Number.NEGATIVE_INFINITY,
    };
    if (entry.freshUntilMs <= this.#clock.monotonicMs()) entry.look = this.#read(entry);
    this.#entries.delete(address);
    this.#entries.set(address, entry);
    for (const old of [...this.#entries.keys()].slice(0, -CONSUMERS_MAX)) this.#entries.delete(old);
    return entry.look;
  }

  async #read(entry: Entry): Promise<InstallationLook> {
    entry.freshUntilMs = Number.POSITIVE_INFINITY;
    try {
      return { findings: [...(await entry.installation.judgeReceiving({}))], problem: null };
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      return { findings: [], problem: error.message };
    } finally {
      entry.freshUntilMs = this.#clock.monotonicMs() + FRESH_MS;
    }
  }
}
