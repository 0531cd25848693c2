import type { Clock } from "@quorate/core/ports";
import type { ConsumerChain } from "../chain/consumer/read-consumer.ts";
import { guardReaderAt } from "./guard-reader.ts";

/**
 * How long a guard's required number of approvals is cached, in ms. It rarely changes, and is only
 * displayed. A failed read is retried after `RETRY_MS`.
 */
const FRESH_MS = 300_000;
const RETRY_MS = 30_000;

interface Entry {
  required: number | null | undefined;
  dueMs: number;
}

/**
 * Reads how many approvals each guard requires, from a majority of the node's endpoints. The node
 * needs this without a watch of its own, because another trustee's report may be false.
 */
export class RequiredApprovals {
  readonly #chain: ConsumerChain;
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();

  constructor(chain: ConsumerChain, clock: Clock) {
    this.#chain = chain;
    this.#clock = clock;
  }

  /**
   * The number of approvals that this guard requires. Null for a basic guard, and undefined until
   * it has been read.
   */
  of(address: string): number | null | undefined {
    return this.#entries.get(address)?.required;
  }

  /**
   * Reads the required approvals of at most one of these guards, and forgets the guards that are
   * not listed. Never rejects.
   */
  async refresh(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    for (const address of this.#entries.keys())
      if (!addresses.includes(address)) this.#entries.delete(address);
    const nowMs = this.#clock.monotonicMs();
    const dueMsOf = (address: string): number => this.#entries.get(address)?.dueMs ?? 0;
    const [address] = addresses.toSorted((a, b) => dueMsOf(a) - dueMsOf(b));
    if (address === undefined || dueMsOf(address) > nowMs) return;
    const entry: Entry = { required: this.of(address), dueMs: nowMs + RETRY_MS };
    this.#entries.set(address, entry);
    try {
      const guard = guardReaderAt(address, this.#chain, this.#clock, signal);
      entry.required = await guard.approvalsRequired();
      entry.dueMs = nowMs + FRESH_MS;
    } catch {
      // Keep the last known number. The node's other checks report failing endpoints.
    }
  }
}
