import {
  DURATION_FORM,
  type DurationUnit,
  parseDuration,
} from "@quorate/platform/settings/duration";
import { InvalidArgumentError } from "commander";

/**
 * A flag parser for a duration such as `3s`, or a bare number in `unit`. The caller checks bounds.
 */
export function durationIn(unit: DurationUnit): (text: string) => number {
  return (text) => {
    const amount = parseDuration(text, unit) ?? Number(text);
    if (text.trim() !== "" && Number.isFinite(amount)) return amount;
    throw new InvalidArgumentError(`It must be ${DURATION_FORM}.`);
  };
}

/** A flag parser for a command's timeout. Returns seconds. */
export function timeoutSeconds(text: string): number {
  const seconds = durationIn("s")(text);
  if (seconds >= 1 && seconds <= 86_400) return seconds;
  throw new InvalidArgumentError("It must be from 1s to 24h.");
}
