import { json } from "node:stream/consumers";
import { loopbackServer } from "@quorate/testkit";

export const VAULT = `0x${"aa".repeat(20)}` as const;
export const EVENT = "Deposit(address indexed to, uint256 amount)";
export const TOPIC = "0xe1fffcc4923d04b559f4d29a8bfc6cda04eb5b0d3c460751c2402c5c5cc9109c";

export const word = (value: number): `0x${string}` => `0x${value.toString(16).padStart(64, "0")}`;

export interface RawLog {
  readonly address: string;
  readonly topics: readonly `0x${string}`[];
  readonly data: `0x${string}`;
  readonly blockNumber: number;
  readonly transactionHash: `0x${string}`;
  readonly logIndex: number;
}

export const rawLog = (blockNumber: number, transaction: number, logIndex = 0): RawLog => ({
  address: VAULT,
  topics: [TOPIC, word(7)],
  data: word(25),
  blockNumber,
  transactionHash: word(transaction),
  logIndex,
});

export interface ScriptedChain {
  final: number;
  /** Another number gives every block another hash. */
  fork: number;
  logs: RawLog[];
}

/** An endpoint of a scripted chain. A test changes its fields to make it misbehave. */
export class ScriptedEndpoint {
  url = "";
  chainId = 1;
  code = "0x60";
  finalAhead = 0;
  /** Changes the answer to `eth_getLogs`. What it throws becomes a JSON-RPC error. */
  serve: (logs: readonly RawLog[], blocks: number) => readonly object[] = (logs) => logs;
  /** The width of each `eth_getLogs`. */
  readonly ranges: number[] = [];
  readonly #chain: ScriptedChain;

  constructor(chain: ScriptedChain) {
    this.#chain = chain;
  }

  async start(): Promise<this> {
    const server = await loopbackServer((request, response) => {
      void json(request).then((body) => {
        const { id, method, params } = Object(body);
        try {
          response.end(JSON.stringify({ id, result: this.#answer(method, params[0]) }));
        } catch (error) {
          response.end(JSON.stringify({ id, error: { code: -32005, message: String(error) } }));
        }
      });
    });
    this.url = server.url;
    return this;
  }

  #answer(method: string, first: unknown): unknown {
    const { final, fork, logs } = this.#chain;
    if (method === "eth_chainId") return this.chainId;
    if (method === "eth_getCode") return this.code;
    if (method === "eth_getBlockByNumber") {
      const number = first === "finalized" ? final + this.finalAhead : Number(first);
      return { number, hash: word(1e9 * fork + number), timestamp: 1_700_000_000 };
    }
    if (method === "eth_getTransactionReceipt") {
      const own = logs.filter((log) => log.transactionHash === first);
      return own[0] ? { ...own[0], blockHash: word(0), status: 1, gasUsed: 1, logs: own } : null;
    }
    const from = Number(Object(first).fromBlock);
    const to = Number(Object(first).toBlock);
    this.ranges.push(to - from + 1);
    return this.serve(
      logs.filter(({ blockNumber }) => blockNumber >= from && blockNumber <= to),
      to - from + 1,
    );
  }
}
