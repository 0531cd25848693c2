import { decodeFunctionResult, encodeFunctionData, numberToHex, parseAbi } from "viem";
import { httpTransport } from "./http-transport.ts";
import {
  attemptIdOf,
  checkedHex,
  checkedInteger,
  FIRST_ATTEMPT,
  type Hex,
  keyOf,
  logHashOf,
  logKeyOf,
  type ObservedLog,
  type Route,
} from "./ids.ts";

/** Where a cluster's results are read. The endpoint is trusted. */
export interface Cluster {
  /** A JSON-RPC URL, or an EIP-1193 provider such as a viem client. */
  readonly rpc: string | { readonly request: (call: never) => Promise<unknown> };
  /** The address of the cluster's recorder contract, for 64-bit or 256-bit values. */
  readonly recorder: string;
  readonly clusterId: string;
}

/** A reorg can undo what "latest" shows. */
export type Block = "finalized" | "safe" | "latest" | bigint;

// The ABI pads a uint64 to a word, so this decodes both recorders' answers.
const abi = parseAbi([
  "function recordsOf(bytes32[] keys) view returns ((uint256 value, uint64 blockNumber, bool set)[])",
]);

/** Maximum keys per `recordsOf` call, which keeps it far below endpoints' gas limits. */
const KEYS_PER_CALL = 200;
const ATTEMPTS_MAX_DEFAULT = 100;

/**
 * The value of an id at a block, or null if it has none. An aborted id never gets one. A question's
 * name is not an id: use `questionResultOf`.
 * @throws Error if the endpoint fails, or the address holds no recorder
 * @example
 * ```ts
 * import { resultOf } from "quorate/consumer";
 *
 * const cluster = { rpc: "https://rpc.example", recorder: "0x…", clusterId: "billing" };
 * const value = await resultOf(cluster, "tx-1", "finalized");
 * if (value !== null) console.log(value); // Compare with null, because 0n is a valid result.
 * ```
 */
export async function resultOf(cluster: Cluster, id: string, block: Block): Promise<bigint | null> {
  const [value = null] = await resultsOf(cluster, [id], block);
  return value;
}

/**
 * Like `resultOf`, for many ids. More than 200 ids take several calls, so pass a block number to
 * read them all from the same state.
 * @example
 * ```ts
 * import { resultsOf } from "quorate/consumer";
 *
 * const cluster = { rpc: "https://rpc.example", recorder: "0x…", clusterId: "billing" };
 * const ids = ["tx-1", "tx-2"];
 * const values = await resultsOf(cluster, ids, "finalized");
 * const withoutResult = ids.filter((_, index) => values[index] === null);
 * ```
 */
export async function resultsOf(
  cluster: Cluster,
  ids: readonly string[],
  block: Block,
): Promise<(bigint | null)[]> {
  if (typeof block !== "bigint" && !["finalized", "safe", "latest"].includes(block))
    throw new TypeError('block must be "finalized", "safe", "latest" or a bigint');
  const keys = ids.map((id) => keyOf(cluster.clusterId, id));
  const values: (bigint | null)[] = [];
  for (let from = 0; from < keys.length; from += KEYS_PER_CALL)
    values.push(...(await readValues(cluster, keys.slice(from, from + KEYS_PER_CALL), block)));
  return values;
}

/**
 * The first attempt whose result is this log's hash, or null if there is none yet. It reads the
 * latest block, because the consumer contract verifies the result again.
 * @param options `attemptsMax`: how many attempts to look at, by default 100
 * @example
 * ```ts
 * import { type ObservedLog, recordedAttemptOf } from "quorate/consumer";
 *
 * declare const log: ObservedLog; // A receipt's log, numbered by `numberLogs`.
 * const cluster = { rpc: "https://rpc.example", recorder: "0x…", clusterId: "bridge" };
 * const route = { sourceChainId: 1, source: "0x…", destinationChainId: 100, consumer: "0x…" };
 * const attempt = await recordedAttemptOf(cluster, route, log);
 * if (attempt !== null) console.log(`present the log with attempt ${attempt}`);
 * ```
 */
export async function recordedAttemptOf(
  cluster: Cluster,
  route: Route,
  log: ObservedLog,
  options: { readonly attemptsMax?: number } = {},
): Promise<number | null> {
  const length = Number(
    checkedInteger("attemptsMax", options.attemptsMax ?? ATTEMPTS_MAX_DEFAULT, 1),
  );
  // A receipt also has other contracts' logs, such as a token's Transfer. None is ever recorded.
  const address = "address" in log ? log.address : null;
  if (typeof address === "string" && address.toLowerCase() !== route.source.toLowerCase())
    throw new Error(`the log was emitted by ${address}, not by the route's source ${route.source}`);
  const key = logKeyOf(route, log);
  const ids = Array.from({ length }, (_, i) => attemptIdOf(key, FIRST_ATTEMPT + i));
  const index = (await resultsOf(cluster, ids, "latest")).indexOf(BigInt(logHashOf(route, log)));
  return index < 0 ? null : FIRST_ATTEMPT + index;
}

async function readValues(
  cluster: Cluster,
  keys: readonly Hex[],
  block: Block,
): Promise<(bigint | null)[]> {
  const to = checkedHex("recorder", cluster.recorder, 20);
  const data = encodeFunctionData({ abi, args: [keys] });
  const provider = typeof cluster.rpc === "string" ? httpTransport(cluster.rpc)({}) : cluster.rpc;
  const callAt = async (at: Block): Promise<Hex> => {
    const params = [{ to, data }, typeof at === "bigint" ? numberToHex(at) : at];
    // The cast is needed because each library declares different types for its EIP-1193 provider.
    const answer: unknown = await provider.request({ method: "eth_call", params } as never);
    return checkedHex("the endpoint's answer", String(answer));
  };

  const answer = await callAt(block);
  if (answer === "0x") {
    const isBeforeDeployment = block !== "latest" && (await callAt("latest")) !== "0x";
    if (isBeforeDeployment) return keys.map(() => null);
    throw new Error(`there is no recorder at ${to}: check the address and the endpoint's chain`);
  }
  const records = decodeFunctionResult({ abi, data: answer });
  if (records.length !== keys.length)
    throw new Error(`${to} returned ${records.length} records for ${keys.length} keys`);
  return records.map(({ set, value }) => (set ? value : null));
}
