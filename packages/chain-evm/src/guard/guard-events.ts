import { decodeEventLog, encodeEventTopics } from "viem";
import { z } from "zod";
import { checkedHex, type Hex } from "../consumer/ids.ts";
import { malformed } from "../rpc/json-rpc.ts";
import { guardAbi } from "./guard.generated.ts";

/** Where on the destination chain an event was emitted. */
export interface EventPlace {
  readonly block: number;
  readonly blockHash: Hex;
  readonly transactionHash: Hex;
  readonly logIndex: number;
}

/** A payment or a hold. `transactionHash` and `ordinal` name the log on the source chain. */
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
} as const;

export const GUARD_EVENT_KINDS = Object.keys(EVENT_NAMES) as GuardEvent["kind"][];

/** The first topic of a kind of event. */
export function topicOf(kind: GuardEvent["kind"]): Hex {
  return encodeEventTopics({ abi: guardAbi, eventName: EVENT_NAMES[kind] })[0];
}

/** The first topics of the two events that name a source log. */
export const PAYMENT_TOPICS: readonly Hex[] = [topicOf("paid"), topicOf("held")];

/** What a log of the guard says of a source log. Null unless it is a well-formed payment or hold. */
export function readPayment(log: {
  readonly topics: readonly Hex[];
  readonly data: Hex;
}): Pick<PaymentEvent, "kind" | "key" | "transactionHash" | "ordinal" | "logHash"> | null {
  try {
    const topics = log.topics as [Hex, ...Hex[]];
    const { eventName, args } = decodeEventLog({ abi: guardAbi, topics, data: log.data });
    if (eventName !== "Paid" && eventName !== "Held") return null;
    const { key, transactionHash, ordinal, logHash } = args;
    return { kind: eventName === "Paid" ? "paid" : "held", key, transactionHash, ordinal, logHash };
  } catch {
    return null;
  }
}

const hex = z
  .string()
  .regex(/^0x([0-9a-fA-F]{2})*$/)
  .transform((text) => checkedHex("a log's field", text));
const number = z
  .string()
  .regex(/^0x[0-9a-fA-F]{1,13}$/)
  .transform(Number);
const rawLogs = z.array(
  z.object({
    address: hex,
    topics: z.tuple([hex], hex),
    data: hex,
    blockNumber: number,
    blockHash: hex,
    transactionHash: hex,
    logIndex: number,
    removed: z.boolean().nullish(),
  }),
);

/**
 * A guard's events in an answer to `eth_getLogs`, or in a receipt's `logs`, in the chain's order.
 * @throws RpcFailure if the answer is malformed
 */
export function readGuardEvents(answer: unknown, guard: string): GuardEvent[] {
  const parsed = rawLogs.safeParse(answer);
  if (!parsed.success) throw malformed("is no list of logs");
  const topics = GUARD_EVENT_KINDS.map(topicOf);
  return parsed.data
    .filter((log) => log.address === guard.toLowerCase() && log.removed !== true)
    .filter((log) => topics.includes(log.topics[0]))
    .sort((a, b) => a.blockNumber - b.blockNumber || a.logIndex - b.logIndex)
    .map(eventOf);
}

function eventOf(log: z.infer<typeof rawLogs>[number]): GuardEvent {
  const { blockNumber: block, blockHash, transactionHash, logIndex } = log;
  const at = { block, blockHash, transactionHash, logIndex };
  const lower = (address: Hex): Hex => checkedHex("an address", address);
  const { eventName, args } = decodeEventLog({ abi: guardAbi, ...log });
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
  throw malformed("has an event that was not asked for");
}
