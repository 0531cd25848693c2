import type { Hex } from "@quorate/core/ports";
import { decodeEventLog } from "viem";
import { parseEvent } from "./event-topic.ts";

/**
 * The recipient and amount that a deposit's log appears to request. Only the consumer's code
 * determines what is really paid.
 */
export interface LoggedTransfer {
  readonly to: string;
  /** In the smallest unit of the source's asset. */
  readonly amount: bigint;
}

const RECIPIENT = /^_?(to|recipient|receiver)_?$/i;
const AMOUNT = /^_?(amount|value)_?$/i;

/**
 * Guesses the recipient and amount of a log: the event's only address and only number, or among
 * several, those with the usual names. Null if that is ambiguous, or the log does not match the
 * signature.
 */
export function loggedTransferOf(
  signature: string,
  { topics, data }: { readonly topics: readonly Hex[]; readonly data: Hex },
): LoggedTransfer | null {
  const event = parseEvent(signature);
  if (!event.ok) return null;
  const { inputs } = event.value;
  const indexOf = (type: RegExp, name: RegExp): number => {
    const typed = inputs.filter((input) => type.test(input.type));
    const [only, another] = typed.filter((one) => typed.length === 1 || name.test(one.name ?? ""));
    return only === undefined || another !== undefined ? -1 : inputs.indexOf(only);
  };
  try {
    // Rename the inputs by position, because a signature may name all of them, some or none.
    const abi = [{ ...event.value, inputs: inputs.map((one, i) => ({ ...one, name: `at${i}` })) }];
    const { args } = decodeEventLog({ abi, topics: topics as [Hex, ...Hex[]], data });
    const values: Record<string, unknown> = Object(args);
    const to = values[`at${indexOf(/^address$/, RECIPIENT)}`];
    const amount = values[`at${indexOf(/^uint\d*$/, AMOUNT)}`];
    if (typeof to !== "string" || (typeof amount !== "bigint" && typeof amount !== "number"))
      return null;
    return { to: to.toLowerCase(), amount: BigInt(amount) };
  } catch {
    return null;
  }
}
