// Calls the view functions that a QuorateLogConsumer and a guard share, and those that decide a
// payment. This is not in `deposits`, because the node and the consumer kit need it too.

import type { ReadContract } from "@quorate/evm";
import {
  decodeFunctionResult,
  encodeFunctionData,
  numberToHex,
  parseAbi,
  parseAbiItem,
} from "viem";
import { checkedHex, type Hex, type ObservedLog, type Route } from "./ids.ts";

/** A contract at a block's number or tag. */
export interface ContractAt {
  readonly read: ReadContract;
  readonly address: string;
  readonly block: bigint | number | string;
}

export const LOG_TUPLE = "(bytes32 transactionHash, uint32 ordinal, bytes32[] topics, bytes data)";

type ViewName =
  | "recorder"
  | "clusterId"
  | "sourceChainId"
  | "source"
  | "sourceEvent"
  | "firstSourceBlock"
  | "confirmationsMax"
  | "paused"
  | "moves";

const VIEWS = parseAbi([
  "function recorder() view returns (address)",
  "function clusterId() view returns (string)",
  "function sourceChainId() view returns (uint256)",
  "function source() view returns (address)",
  "function sourceEvent() view returns (bytes32)",
  "function firstSourceBlock() view returns (uint64)",
  "function confirmationsMax() view returns (uint64)",
  "function paused() view returns (bool)",
  "function moves() view returns (uint32)",
]);
const STATE_OF = [
  parseAbiItem(
    `function stateOf(${LOG_TUPLE} log) view returns (uint8 state, uint256 heldUntil, bool)`,
  ),
] as const;

/** The values of the Solidity enum `QuorateGuard.State`, in order. */
const STATES = ["open", "held", "matured", "paid", "displaced"] as const;

export interface LogState {
  /**
   * `open`: neither held nor paid. `displaced`: a different deposit with the same key was paid or
   * settled.
   */
  readonly state: (typeof STATES)[number];
  /**
   * When the hold's delay ends, in seconds since the Unix epoch. Null unless `state` is `held` or
   * `matured`.
   */
  readonly heldUntil: number | null;
  readonly isPaused: boolean;
}

export function callAt({ read, address, block }: ContractAt, data: Hex): Promise<Hex> {
  const tag = typeof block === "string" ? block : numberToHex(block);
  return read({ to: checkedHex("consumer", address, 20), data }, tag);
}

/**
 * Each view function's result as a string, with addresses in lower case. Null for a view that the
 * contract lacks.
 */
export function readViews(
  consumer: ContractAt,
  names: readonly ViewName[],
): Promise<readonly (string | null)[]> {
  const views = names.map(async (functionName) => {
    const data = await callAt(consumer, encodeFunctionData({ abi: VIEWS, functionName }));
    try {
      const text = String(decodeFunctionResult({ abi: VIEWS, functionName, data }));
      return functionName === "clusterId" ? text : text.toLowerCase();
    } catch {
      return null;
    }
  });
  return Promise.all(views);
}

/**
 * Reads whether a guard has held or paid a deposit. Null at a block before the guard's deployment.
 */
export async function readLogState(guard: ContractAt, log: ObservedLog): Promise<LogState | null> {
  const data = await callAt(guard, encodeFunctionData({ abi: STATE_OF, args: [log] }));
  if (data === "0x") return null;
  const [index, heldUntil, isPaused] = decodeFunctionResult({ abi: STATE_OF, data });
  const state = STATES[index];
  if (state === undefined) throw new Error(`the guard returned the unknown state ${index}`);
  return { state, heldUntil: heldUntil === 0n ? null : Number(heldUntil), isPaused };
}

/** The source that a consumer was deployed for. Guards and adapters also give the event's topic. */
export interface ConsumerSource {
  readonly sourceChainId: number | string;
  readonly source: string;
  readonly sourceEvent?: string | null | undefined;
}

export interface Difference {
  readonly view: keyof ConsumerSource;
  readonly found: string;
  readonly expected: string;
}

/**
 * Lists how a consumer's source differs from the route's. Empty if they match.
 * @param topic the event's first topic
 */
export function differencesFromRoute(
  { sourceChainId, source, sourceEvent }: ConsumerSource,
  route: Route,
  topic: string,
): readonly Difference[] {
  const compared: Difference[] = [
    { view: "sourceChainId", found: String(sourceChainId), expected: String(route.sourceChainId) },
    { view: "source", found: source, expected: route.source.toLowerCase() },
    { view: "sourceEvent", found: sourceEvent ?? topic, expected: topic },
  ];
  return compared.filter(({ found, expected }) => found !== expected);
}
