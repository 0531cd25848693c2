/**
 * Formats a time of day in the browser's time zone, with the zone's name. The date is added if it
 * is not today.
 */
export function clockTime(when: string | number | null | undefined): string {
  if (when === null || when === undefined) return "–";
  const at = new Date(when);
  const isToday = at.toDateString() === new Date().toDateString();
  const date = isToday ? {} : ({ month: "short", day: "numeric" } as const);
  return at.toLocaleTimeString(undefined, { ...date, hourCycle: "h23", timeZoneName: "short" });
}

export function ago(iso: string | null | undefined, nowMs: number): string {
  if (iso === null || iso === undefined) return "–";
  const seconds = Math.max(0, Math.round((nowMs - Date.parse(iso)) / 1_000));
  if (seconds < 5) return "now";
  if (seconds < 60) return `${seconds} s ago`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min ago`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)} h ago`;
  return `${Math.floor(seconds / 86_400)} days ago`;
}

/** Formats a duration in the largest unit that fits, with three significant digits. */
export function duration(ms: number): string {
  const units = [
    ["d", 86_400_000],
    ["h", 3_600_000],
    ["min", 60_000],
    ["s", 1_000],
  ] as const;
  const [name, unitMs] = units.find(([, size]) => ms >= size) ?? ["ms", 1];
  return `${Number((ms / unitMs).toPrecision(3))} ${name}`;
}

/** Turns a code such as `ABORTED_BYZANTINE` into lower-case words. */
export function words(code: string): string {
  return code.toLowerCase().replaceAll("_", " ");
}

/** Lists trustees in a table's cell, where there is room for only a few. */
export function someNames(names: readonly string[]): string {
  const shown = names.length > 4 ? names.slice(0, 3) : names;
  const others = names.length - shown.length;
  return shown.join(", ") + (others > 0 ? ` and ${others} more` : "");
}

export type Tone = "good" | "warn" | "bad" | "busy" | "quiet";

const TONES: Readonly<Record<string, Tone>> = {
  CONFIRMED: "good",
  FINALIZED: "good",
  ABORTED_BYZANTINE: "bad",
  ABORTED: "bad",
  QUARANTINED: "bad",
  COLLECTING: "quiet",
  QUEUED: "quiet",
};

export const toneOf = (status: string): Tone => TONES[status] ?? "busy";
