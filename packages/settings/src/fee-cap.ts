import type { Charter } from "@quorate/core";
import { FEE_CAP_GWEI_DEFAULT, type NodeSettings, nodeSenderOf } from "./schemas.ts";
import { weiOfGwei } from "./wei.ts";

/** More than any account holds, so no offer reaches it. */
export const NO_FEE_CAP_WEI: bigint = 2n ** 128n;

/**
 * The most that a node offers, in wei per gas. A cluster that began with rules version 1 may be
 * from release 0.1.0, which had no cap. There the default could stop deliveries, and does not hold.
 */
export function nodeFeeCapWei(settings: NodeSettings, first: Pick<Charter, "rules">): bigint {
  const { sender } = settings;
  // A program that changes the cap of loaded settings leaves their mark in place.
  const isDefault =
    sender === undefined ||
    (sender.hasDefaultFeeCap === true && sender.feeCapGwei === FEE_CAP_GWEI_DEFAULT);
  if (isDefault && first.rules.version < 2) return NO_FEE_CAP_WEI;
  return weiOfGwei(nodeSenderOf(settings).feeCapGwei);
}
