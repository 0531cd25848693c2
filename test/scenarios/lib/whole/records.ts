import { DUPLICATE, RECORDED, topicOf } from "../check/find.ts";
import { jsonRpc, quantity, readQuantity } from "../json-rpc.ts";

/** Counts a contract's records by its events. Each block is read once. */
export class Records {
  /** By key, `performance.now()` when its record was first read. */
  readonly seenMs = new Map<string, number>();
  /** By key, the recorded value in hexadecimal. */
  readonly values = new Map<string, string>();
  count = 0;
  /** Results that were delivered again, which costs gas. */
  duplicates = 0;
  /** Its own calls to the chain. */
  calls = 0;
  readonly #rpcUrl: string;
  readonly #address: string;
  #nextBlock = 0n;

  constructor(rpcUrl: string, address: string) {
    this.#rpcUrl = rpcUrl;
    this.#address = address;
  }

  /** Reads the new blocks. @returns the count */
  async refresh(): Promise<number> {
    const head = await readQuantity(this.#rpcUrl, "eth_blockNumber", []);
    this.calls++;
    if (head < this.#nextBlock) return this.count;
    const range = { fromBlock: quantity(this.#nextBlock), toBlock: quantity(head) };
    const filter = { ...range, address: this.#address };
    for (const { topics, data } of await jsonRpc(this.#rpcUrl, "eth_getLogs", [filter])) {
      const topic = topicOf(topics[0]);
      if (topic === DUPLICATE) this.duplicates++;
      if (topic !== RECORDED) continue;
      this.count++;
      this.values.set(topics[1], data);
      this.seenMs.set(topics[1], performance.now());
    }
    this.calls++;
    this.#nextBlock = head + 1n;
    return this.count;
  }
}
