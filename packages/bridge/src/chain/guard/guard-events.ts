import { type ChainLog, entriesOf, type LogFilter, malformed, readLogs } from "@quorate/evm";
import { decodeEventLog, encodeEventTopics } from "viem";
import { checkedHex, type Hex } from "../consumer/ids.ts";
import { approvalGuardAbi, guardAbi } from "./guard.generated.ts";

const ABI = [...guardAbi, ...approvalGuardAbi] as const;

/** Where on the destination chain an event was emitted. */
export type EventPlace = Pick<ChainLog, "block" | "blockHash" | "transactionHash" | "logIndex">;

/**
 * A payment or a hold. `transactionHash` and `ordinal` (a position in that transaction) locate its
 * event log on the source chain.
 */
export interface PaymentEvent {
  readonly kind: "paid" | "held";
  readonly at: EventPlace;
  readonly key: Hex;
  readonly transactionHash: Hex;
  readonly ordinal: number;
  readonly logHash: Hex;
  readonly asset: Hex;
  readonly to: Hex;
  readonly amount: bigint;
}

/** Addresses are in lower case. */
export type GuardEvent =
  | PaymentEvent
  | ({ readonly at: EventPlace } & (
      | { readonly kind: "cancelled"; readonly logHash: Hex }
      | { readonly kind: "unspent"; readonly key: Hex; readonly logHash: Hex }
      | { readonly kind: "paused" | "resumed"; readonly by: Hex }
      | { readonly kind: "moved"; readonly recorder: Hex; readonly clusterId: string }
      | { readonly kind: "announced"; readonly callHash: Hex; readonly call: Hex }
      /** The owner was set. The constructor emits the first such event. */
      | { readonly kind: "owned" }
      | { readonly kind: "approved"; readonly logHash: Hex; readonly by: Hex }
      | {
          readonly kind: "settled";
          readonly key: Hex;
          readonly transactionHash: Hex;
          readonly ordinal: number;
          readonly logHash: Hex;
        }
      | {
          readonly kind: "withdrawn";
          readonly asset: Hex;
          readonly to: Hex;
          readonly amount: bigint;
        }
    ));

const EVENT_NAMES = {
  paid: "Paid",
  held: "Held",
  cancelled: "HoldCancelled",
  unspent: "Unspent",
  paused: "Paused",
  resumed: "Unpaused",
  moved: "Moved",
  announced: "Announced",
  owned: "OwnerSet",
  approved: "Approved",
  settled: "Settled",
  withdrawn: "Withdrawn",
} as const;

/** The event kinds that a search finds by default. The others must be requested explicitly. */
const DEFAULT_KINDS: readonly GuardEvent["kind"][] = [
  "paid",
  "held",
  "cancelled",
  "unspent",
  "paused",
  "resumed",
  "moved",
  "announced",
];

/** The first topic of a kind of event. */
export function topicOf(kind: GuardEvent["kind"]): Hex {
  return encodeEventTopics({ abi: ABI, eventName: EVENT_NAMES[kind] })[0];
}

/** The first topics of the guard's payment and hold events. */
export const PAYMENT_TOPICS: readonly Hex[] = [topicOf("paid"), topicOf("held")];

/** Decodes a guard's payment or hold event. Null for any other or malformed log. */
export function readPayment(log: {
  readonly topics: readonly Hex[];
  readonly data: Hex;
}): Omit<PaymentEvent, "at"> | null {
  try {
    const { eventName, args } = decode(log);
    if (eventName !== "Paid" && eventName !== "Held") return null;
    const { payment, ...source } = args;
    const kind = eventName === "Paid" ? "paid" : "held";
    return {
      kind,
      ...source,
      asset: checkedHex("an asset", payment.asset),
      to: checkedHex("a recipient", payment.to),
      amount: payment.amount,
    };
  } catch {
    return null;
  }
}

/**
 * Events that a watch reports but does not judge: who paused or resumed the guard, and which calls
 * the owner announced.
 */
export type GuardNotice =
  | { readonly kind: "paused" | "resumed"; readonly by: Hex }
  | { readonly kind: "announced"; readonly callHash: Hex; readonly call: Hex };

export const NOTICE_TOPICS: readonly Hex[] = (["paused", "resumed", "announced"] as const).map(
  topicOf,
);

/**
 * Decodes an event that paused or resumed the guard, or announced a call. Null for any other or
 * malformed log.
 */
export function readNotice(log: Pick<ChainLog, "topics" | "data">): GuardNotice | null {
  try {
    const { eventName, args } = decode(log);
    if (eventName === "Announced") return { kind: "announced", ...args };
    if (eventName !== "Paused" && eventName !== "Unpaused") return null;
    const by = checkedHex("an address", args.account);
    return { kind: eventName === "Paused" ? "paused" : "resumed", by };
  } catch {
    return null;
  }
}

/** Which of a guard's events to read. By default those of `DEFAULT_KINDS`. */
export interface EventChoice {
  readonly kinds?: readonly GuardEvent["kind"][];
  /**
   * Restricts the search to the `paid`, `held`, `settled` and `unspent` events of one deposit's
   * key.
   */
  readonly key?: Hex;
}

export function guardFilter(address: string, choice: EventChoice = {}): LogFilter {
  const { kinds = DEFAULT_KINDS, key } = choice;
  return { address, topics: [kinds.map(topicOf), ...(key === undefined ? [] : [key])] };
}

/** A guard's events in a list of logs, in the chain's order. @throws RpcFailure if they are malformed */
export function readGuardEvents(logs: unknown, guard: string): GuardEvent[] {
  return readLogs(entriesOf(logs, guardFilter(guard))).map(guardEventOf);
}

function decode({ topics, data }: Pick<ChainLog, "topics" | "data">) {
  try {
    return decodeEventLog({ abi: ABI, topics: topics as [Hex, ...Hex[]], data });
  } catch (error) {
    throw malformed("has a guard's event with bad topics or data", error);
  }
}

/**
 * @param log a log that matches `guardFilter`
 * @throws RpcFailure if it is malformed
 */
export function guardEventOf(log: ChainLog): GuardEvent {
  const { block, blockHash, transactionHash, logIndex } = log;
  const at = { block, blockHash, transactionHash, logIndex };
  const lower = (address: Hex): Hex => checkedHex("an address", address);
  const { eventName, args } = decode(log);
  if (eventName === "Paid" || eventName === "Held") {
    const { payment, ...source } = args;
    const { asset, to, amount } = payment;
    const kind = eventName === "Paid" ? "paid" : "held";
    return { kind, at, ...source, asset: lower(asset), to: lower(to), amount };
  }
  if (eventName === "HoldCancelled") return { kind: "cancelled", at, ...args };
  if (eventName === "Unspent") return { kind: "unspent", at, ...args };
  if (eventName === "Paused") return { kind: "paused", at, by: lower(args.account) };
  if (eventName === "Unpaused") return { kind: "resumed", at, by: lower(args.account) };
  if (eventName === "Moved") return { kind: "moved", at, ...args, recorder: lower(args.recorder) };
  if (eventName === "Announced")
    return { kind: "announced", at, callHash: args.callHash, call: args.call };
  if (eventName === "OwnerSet") return { kind: "owned", at };
  if (eventName === "Approved")
    return { kind: "approved", at, logHash: args.logHash, by: lower(args.guardian) };
  if (eventName === "Settled") return { kind: "settled", at, ...args };
  if (eventName === "Withdrawn")
    return { kind: "withdrawn", at, ...args, asset: lower(args.asset), to: lower(args.to) };
  throw malformed("has an event that was not asked for");
}
