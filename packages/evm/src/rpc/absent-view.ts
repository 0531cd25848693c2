// A basic guard is recognized by calling an approval guard's view functions that it lacks. Some
// providers report that revert as a generic error, so the contract's bytecode is checked instead.

import { toFunctionSelector } from "viem";
import { nullOn, type RpcCall, RpcFailure } from "./json-rpc.ts";
import type { ReadContract } from "./read-contract.ts";

const PROBED_VIEWS: readonly string[] = [
  toFunctionSelector("approvalsRequired()"),
  toFunctionSelector("paidAndHeldCount()"),
];
/**
 * Every guard has this view function. If the bytecode lacks it, as a proxy's does, other missing
 * selectors prove nothing.
 */
const COMMON_VIEW = toFunctionSelector("delaySeconds()");

/** Whether a call is for an approval guard's view, and the guard's bytecode lacks that selector. */
export async function isAbsentView(
  request: RpcCall,
  ...[{ to, data }, block]: Parameters<ReadContract>
): Promise<boolean> {
  if (!PROBED_VIEWS.includes(data)) return false;
  const code = await request("eth_getCode", [to, block]).catch(nullOn(RpcFailure));
  if (typeof code !== "string") return false;
  const has = (selector: string): boolean => code.toLowerCase().includes(selector.slice(2));
  return has(COMMON_VIEW) && !has(data);
}
