// Encodes the calls that change a QuorateGuard, and decodes its revert errors.

import { decodeErrorResult, decodeFunctionData, encodeFunctionData, keccak256 } from "viem";
import { checkedHex, type Hex, type ObservedLog } from "../consumer/ids.ts";
import { approvalGuardAbi, guardAbi, guardedPayoutAbi } from "./guard.generated.ts";

const abi = [...guardAbi, ...approvalGuardAbi] as const;

/**
 * A guard's rate limit for one asset. It pays at most `capacity` at once, and refills evenly from
 * empty in `refillSeconds`.
 */
export interface Allowance {
  /** A token's address, or `NATIVE_ASSET`. */
  readonly asset: Hex;
  readonly capacity: bigint;
  readonly refillSeconds: number;
}

/** A payment that matches no genuine source event. */
export interface ForgedPayment {
  readonly key: Hex;
  readonly logHash: Hex;
}

/** The chain's own coin. */
export const NATIVE_ASSET: Hex = "0x0000000000000000000000000000000000000000";

const address = (text: string): Hex => checkedHex("an address", text, 20);

/**
 * Encoders for a guard's calls. Some are timelocked: the owner must first send `announce(data)`,
 * and wait for the guard's delay. Those are `move`, `setGuardians`, `takeOwnership`, `withdraw`,
 * `settle`, and calls that raise an allowance, shorten the delay or require fewer approvals.
 */
export const guardCalls = {
  present: (log: ObservedLog, attempt: number): Hex =>
    encodeFunctionData({ abi, functionName: "present", args: [log, BigInt(attempt)] }),
  pause: (): Hex => encodeFunctionData({ abi, functionName: "pause" }),
  resume: (): Hex => encodeFunctionData({ abi, functionName: "resume" }),
  rearm: (guardian: string): Hex =>
    encodeFunctionData({ abi, functionName: "rearm", args: [address(guardian)] }),
  cancelHold: (logHash: Hex): Hex =>
    encodeFunctionData({ abi, functionName: "cancelHold", args: [logHash] }),
  announce: (data: Hex): Hex => encodeFunctionData({ abi, functionName: "announce", args: [data] }),
  revoke: (callHash: Hex): Hex =>
    encodeFunctionData({ abi, functionName: "revoke", args: [callHash] }),
  move: (recorder: string, clusterId: string, forged: readonly ForgedPayment[]): Hex =>
    encodeFunctionData({ abi, functionName: "move", args: [address(recorder), clusterId, forged] }),
  setAllowance: (allowance: Allowance): Hex =>
    encodeFunctionData({ abi, functionName: "setAllowance", args: [allowance] }),
  setDelay: (delaySeconds: number): Hex =>
    encodeFunctionData({ abi, functionName: "setDelay", args: [delaySeconds] }),
  setGuardians: (guardians: readonly string[]): Hex =>
    encodeFunctionData({ abi, functionName: "setGuardians", args: [guardians.map(address)] }),
  takeOwnership: (owner: string): Hex =>
    encodeFunctionData({ abi, functionName: "takeOwnership", args: [address(owner)] }),
  // Only an approval guard has the following functions.
  approveHolds: (logHashes: readonly Hex[]): Hex =>
    encodeFunctionData({ abi, functionName: "approveHolds", args: [logHashes] }),
  setApprovalsRequired: (count: number): Hex =>
    encodeFunctionData({ abi, functionName: "setApprovalsRequired", args: [count] }),
  withdraw: (asset: Hex, to: string, amount: bigint): Hex =>
    encodeFunctionData({ abi, functionName: "withdraw", args: [asset, address(to), amount] }),
  settle: (log: ObservedLog): Hex =>
    encodeFunctionData({ abi, functionName: "settle", args: [log] }),
};

/** The hash that identifies an announced call. */
export const callHashOf = (data: Hex): Hex => keccak256(data);

/**
 * Describes a call as text, such as `setDelay(3600)`. It abbreviates the forged payments of a
 * `move`, and the log of a `settle`.
 */
export function describeGuardCall(data: Hex): string {
  const plain = (_key: string, value: unknown): unknown =>
    typeof value === "bigint" ? String(value) : value;
  try {
    const call = decodeFunctionData({ abi, data });
    if (call.functionName === "settle")
      return `settle(log ${call.args[0].ordinal} of ${call.args[0].transactionHash})`;
    const { functionName, args }: { functionName: string; args?: readonly unknown[] } = call;
    const words = (args ?? []).map((arg) =>
      functionName === "move" && Array.isArray(arg)
        ? `${arg.length} forged`
        : JSON.stringify(arg, plain).replaceAll('"', ""),
    );
    const text = `${functionName}(${words.join(", ")})`;
    return text.replaceAll(/0x\w{40}/g, (address) => address.toLowerCase());
  } catch {
    return `unknown function ${data.slice(0, 10)}`;
  }
}

/**
 * The amount of a withdrawal, or the capacity of a new rate limit. Null for any other call.
 * @param description the text from `describeGuardCall`, because a watch does not store the call
 * data
 */
export function amountInCall(
  description: string,
): { readonly asset: Hex; readonly amount: bigint } | null {
  const [, asset, amount] =
    /^withdraw\(0x(\w{40}), 0x\w{40}, (\d+)\)$/.exec(description) ??
    /^setAllowance\(\{asset:0x(\w{40}),capacity:(\d+),/.exec(description) ??
    [];
  return amount === undefined ? null : { asset: `0x${asset}`, amount: BigInt(amount) };
}

/**
 * Decodes revert data to the name of its Solidity error, such as `StillHeld`. Null if it is not an
 * error of the guard contracts or the payout contracts for ether.
 */
export function guardErrorOf(data: Hex): string | null {
  try {
    return decodeErrorResult({ abi: [...abi, ...guardedPayoutAbi], data }).errorName;
  } catch {
    return null;
  }
}
