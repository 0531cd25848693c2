// What the relay and the kit's iterator read of a consumer: a guard, or a QuorateLogConsumer.

import {
  decodeFunctionResult,
  encodeFunctionData,
  numberToHex,
  parseAbi,
  parseAbiItem,
} from "viem";
import {
  attemptIdOf,
  checkedHex,
  type Hex,
  logHashOf,
  logKeyOf,
  type ObservedLog,
  type Route,
} from "./ids.ts";
import { type Block, type Cluster, resultsOf } from "./results.ts";

/** An `eth_call` at a block's tag or hexadecimal number. It resolves to "0x" if the call reverts. */
export type ReadContract = (
  call: { readonly to: Hex; readonly data: Hex },
  block: string,
) => Promise<Hex>;

/** The consumer is not what the route says. No retry cures that. */
export class ConsumerError extends Error {
  override readonly name = "ConsumerError";
  readonly code = "CONSUMER";
}

/** What a consumer never changes. */
export interface ConsumerFacts {
  readonly route: Route;
  readonly isGuard: boolean;
  /** No earlier log is ever recorded for it. */
  readonly firstSourceBlock: number;
}

export type Spending =
  | { readonly kind: "open" | "paid" }
  /** A guard has paid its KEY for a log with other content. A move may make the KEY unspent. */
  | { readonly kind: "displaced" }
  | { readonly kind: "held"; readonly untilMs: number; readonly isMatured: boolean };

const LOG = "(bytes32 transactionHash, uint32 ordinal, bytes32[] topics, bytes data)";

const VIEWS = parseAbi([
  "function recorder() view returns (address)",
  "function clusterId() view returns (string)",
  "function sourceChainId() view returns (uint256)",
  "function source() view returns (address)",
  "function sourceEvent() view returns (bytes32)",
  "function firstSourceBlock() view returns (uint64)",
  "function paused() view returns (bool)",
  "function moves() view returns (uint32)",
]);
const IS_SPENT = [parseAbiItem("function isSpent(bytes32 key) view returns (bool)")] as const;
const STATE_OF = [
  parseAbiItem(`function stateOf(${LOG} log) view returns (uint8 state, uint256 heldUntil, bool)`),
] as const;
const PRESENT = parseAbiItem(`function present(${LOG} log, uint256 attempt)`);

/** `QuorateGuard.State`, in its order. */
const STATES = ["open", "held", "matured", "paid", "displaced"] as const;

/** The call that presents a log to a consumer's function of this name. */
export function encodePresentation(name: string, log: ObservedLog, attempt: number): Hex {
  return encodeFunctionData({ abi: [{ ...PRESENT, name }], args: [log, BigInt(attempt)] });
}

/**
 * Compares a consumer with the route.
 * @param topic the event's first topic
 * @throws ConsumerError
 */
export async function readConsumerFacts(
  read: ReadContract,
  route: Route,
  topic: Hex,
  block: Block,
): Promise<ConsumerFacts> {
  const names = ["sourceChainId", "source", "recorder", "sourceEvent", "firstSourceBlock"] as const;
  const [chainId, source, recorder, event, first] = await Promise.all(
    names.map((name) => readView(read, route, name, block)),
  );
  if (!chainId || !source || !recorder)
    throw new ConsumerError(
      `chain ${route.destinationChainId} has no QuorateGuard or QuorateLogConsumer at ${route.consumer}: check the consumer's address`,
    );
  const differences = [
    ["source chain", chainId, String(route.sourceChainId)],
    ["source contract", source.toLowerCase(), route.source.toLowerCase()],
    ["event's topic", event ?? topic, topic],
  ]
    .filter(([, found, expected]) => found !== expected)
    .map(([what, found, expected]) => `its ${what} is ${found}, not ${expected}`);
  if (differences.length > 0)
    throw new ConsumerError(
      `the consumer ${route.consumer} is for another route: ${differences.join("; ")}`,
    );
  const isGuard = event !== null && first !== null;
  return { route, isGuard, firstSourceBlock: isGuard ? Number(first) : 0 };
}

/** A consumer at one block. */
export class ConsumerAt {
  readonly facts: ConsumerFacts;
  readonly #read: ReadContract;
  readonly #block: Block;
  #terms: Promise<Terms> | undefined;

  constructor(read: ReadContract, facts: ConsumerFacts, block: Block) {
    this.facts = facts;
    this.#read = read;
    this.#block = block;
  }

  /** What a guard's owner and guardians can change. It is read once. */
  terms(): Promise<Terms> {
    this.#terms ??= this.#readTerms();
    return this.#terms;
  }

  /** Before the consumer's deployment each log is open. */
  async spendingOf(log: ObservedLog): Promise<Spending> {
    const { route, isGuard } = this.facts;
    const call = isGuard
      ? encodeFunctionData({ abi: STATE_OF, args: [log] })
      : encodeFunctionData({ abi: IS_SPENT, args: [logKeyOf(route, log)] });
    const data = await this.#read({ to: consumerOf(route), data: call }, tagOf(this.#block));
    if (data === "0x") return { kind: "open" };
    if (!isGuard) return { kind: decodeFunctionResult({ abi: IS_SPENT, data }) ? "paid" : "open" };
    const [index, heldUntil] = decodeFunctionResult({ abi: STATE_OF, data });
    const state = STATES[index];
    if (state === undefined) throw new Error(`the guard names the unknown state ${index}`);
    if (state !== "held" && state !== "matured") return { kind: state };
    return { kind: "held", untilMs: Number(heldUntil) * 1_000, isMatured: state === "matured" };
  }

  /** The first of these attempts whose result is the log's hash, in the recorder that the consumer reads. */
  async findAttempt(log: ObservedLog, attempts: readonly number[]): Promise<number | null> {
    const { route } = this.facts;
    const rpc = {
      request: ({ params }: { readonly params: Parameters<ReadContract> }) => this.#read(...params),
    };
    const cluster: Cluster = { ...(await this.terms()), rpc };
    const key = logKeyOf(route, log);
    const ids = attempts.map((attempt) => attemptIdOf(key, attempt));
    const results = await resultsOf(cluster, ids, this.#block);
    return attempts[results.indexOf(BigInt(logHashOf(route, log)))] ?? null;
  }

  async #readTerms(): Promise<Terms> {
    const { route, isGuard } = this.facts;
    const [recorder, clusterId, paused, moves] = await Promise.all([
      readView(this.#read, route, "recorder", this.#block),
      readView(this.#read, route, "clusterId", this.#block),
      isGuard ? readView(this.#read, route, "paused", this.#block) : null,
      isGuard ? readView(this.#read, route, "moves", this.#block) : null,
    ]);
    if (recorder === null || clusterId === null)
      throw new Error(
        `the consumer ${route.consumer} names no recorder and cluster id: the endpoint may be behind`,
      );
    return { recorder, clusterId, isPaused: paused === "true", moves: Number(moves) };
  }
}

export interface Terms {
  readonly recorder: string;
  readonly clusterId: string;
  readonly isPaused: boolean;
  readonly moves: number;
}

/** As text. Null if the consumer has no such view. */
async function readView(
  read: ReadContract,
  route: Route,
  functionName: (typeof VIEWS)[number]["name"],
  block: Block,
): Promise<string | null> {
  const call = { to: consumerOf(route), data: encodeFunctionData({ abi: VIEWS, functionName }) };
  const data = await read(call, tagOf(block));
  return data === "0x" ? null : String(decodeFunctionResult({ abi: VIEWS, functionName, data }));
}

const consumerOf = (route: Route): Hex => checkedHex("consumer", route.consumer, 20);

const tagOf = (block: Block): string => (typeof block === "bigint" ? numberToHex(block) : block);
