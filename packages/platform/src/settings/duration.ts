const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

export type DurationUnit = keyof typeof UNIT_MS;

/** Describes a valid duration, worded to follow "must be" in an error message. */
export const DURATION_FORM = "a duration such as 500ms, 30s, 5m, 1h30m or 7d";

/** Three decimals are refused, because `1.000s` is a thousand seconds in much of the world. */
const PART = /(\d{1,15}(?:\.\d{1,2})?) ?(ms|s|min|m|h|d) ?/gy;

/**
 * Reads a duration such as `8h` or `1h30m`, and returns it in `unit`. Null for any other text,
 * including a bare number. Units are lower case, because `1M` could mean a month.
 */
export function parseDuration(text: string, unit: DurationUnit = "ms"): number | null {
  const trimmed = text.trim();
  let totalMs = 0;
  let length = 0;
  for (const [part, amount, name] of trimmed.matchAll(PART)) {
    const unitMs = UNIT_MS[name === "min" ? "m" : (name as DurationUnit)];
    // Calculate in hundredths, so that 1.1h gives a whole number of milliseconds despite
    // floating-point error.
    totalMs += (Math.round(Number(amount) * 100) * unitMs) / 100;
    length += part.length;
  }
  return length > 0 && length === trimmed.length ? totalMs / UNIT_MS[unit] : null;
}

/** Formats a whole number of milliseconds as text that `parseDuration` accepts. */
export function formatDuration(ms: number): string {
  let text = "";
  let restMs = ms;
  for (const [name, unitMs] of Object.entries(UNIT_MS).toReversed()) {
    if (restMs >= unitMs) text += `${Math.floor(restMs / unitMs)}${name}`;
    restMs %= unitMs;
  }
  return text === "" ? "0s" : text;
}

/** The time unit that a setting's name ends with, or null if the setting is not a duration. */
export function unitOfSetting(path: string): DurationUnit | null {
  if (path.endsWith("Ms")) return "ms";
  return path.endsWith("Seconds") ? "s" : null;
}
