import type { ValueBits } from "@quorate/core";
import { InvalidArgumentError } from "commander";
import { flagOr } from "../../shell/command.ts";

export const VALUE_BITS = flagOr<ValueBits>(
  256,
  "--value-bits <bits>",
  "width of values, fixed for the cluster's lifetime: 256, or 64, which can't hold a hash",
  valueBitsFrom,
);

/** A flag parser for `--value-bits`. */
export function valueBitsFrom(text: string): ValueBits {
  if (text === "64") return 64;
  if (text === "256") return 256;
  throw new InvalidArgumentError("It must be 64 or 256.");
}
