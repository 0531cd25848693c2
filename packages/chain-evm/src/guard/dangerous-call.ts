import { getAbiItem, toFunctionSelector } from "viem";
import { approvalGuardAbi } from "./guard.generated.ts";

/**
 * Whether an announced call could cost the guard its funds if the owner's keys are stolen. The guard
 * demands an announcement only for such calls and for a settlement, which pays nothing.
 * @param description as `describeGuardCall` gives it. Release 0.4.0 names a settlement by its selector
 */
export function isDangerousCall(description: string): boolean {
  if (description.startsWith("settle(")) return false;
  const selector = toFunctionSelector(getAbiItem({ abi: approvalGuardAbi, name: "settle" }));
  return description !== `unknown function ${selector}`;
}
