// A reader recognizes a basic guard by calling views that it lacks. Some providers report that
// revert as an unexplained error, and then the contract's code decides.

import { toFunctionSelector } from "viem";
import { nullOn, type RpcCall, RpcFailure } from "../rpc/json-rpc.ts";
import type { ReadContract } from "./consumer-views.ts";

const PROBED_VIEWS: readonly string[] = [
  toFunctionSelector("approvalsRequired()"),
  toFunctionSelector("paidAndHeldCount()"),
];
/** Every guard has this view. Code without it, such as a proxy's, proves nothing. */
const COMMON_VIEW = toFunctionSelector("delaySeconds()");

/** Whether a call asks a guard for an approval guard's view whose selector its code lacks. */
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
