import { type Committee, safeThreshold, thresholdDanger } from "@quorate/core";
import { toggle } from "../../shell/command.ts";
import { usageError } from "../../shell/failure.ts";

export const UNSAFE_THRESHOLD = toggle(
  "--unsafe-threshold",
  "accept a threshold below two thirds of the trustees, or one that needs all of three or more",
);

export interface ThresholdChoice {
  readonly unsafeThreshold?: true | undefined;
}

/**
 * Refuses to create, propose or accept an unsafe threshold, unless `--unsafe-threshold` was given.
 * @param before the committee that `next` replaces. A change that does not weaken it is accepted
 * @throws CliError
 */
export function refuseUnsafeThreshold(
  { unsafeThreshold }: ThresholdChoice,
  next: Committee,
  before?: Committee,
): void {
  const danger = thresholdDanger(next, before);
  if (danger === null || unsafeThreshold === true) return;
  throw usageError(
    `nothing was written or signed: ${danger}. A safe threshold is ${safeThreshold(next.size)}. To accept the danger, give --unsafe-threshold`,
  );
}
