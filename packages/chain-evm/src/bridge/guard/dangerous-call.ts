import { getAbiItem, toFunctionSelector } from "viem";
import { approvalGuardAbi } from "./guard.generated.ts";

/**
 * Whether a timelocked call that the guard's owner has announced could drain the guard if the
 * owner's keys are stolen. That is true of every such call except `settle`, which pays nothing.
 * @param description the text from `describeGuardCall`. Release 0.4.0 describes `settle` by its
 * selector
 */
export function isDangerousCall(description: string): boolean {
  if (description.startsWith("settle(")) return false;
  const selector = toFunctionSelector(getAbiItem({ abi: approvalGuardAbi, name: "settle" }));
  return description !== `unknown function ${selector}`;
}
