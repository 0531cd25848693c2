import { LIMITS } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { type DoctorCheck, type Probe, probe, verdicts } from "./check.ts";

/** The offset of another machine's clock from this machine's. */
export interface ClockReading {
  readonly source: string;
  /**
   * The remote time minus the local time, in ms. The HTTP Date header makes it accurate only to a
   * second.
   */
  readonly offsetMs: number;
}

/** A short timeout, because a user is waiting, and a slow answer gives an inaccurate time. */
const TIMEOUT_MS = 3_000;

/** Reads the clock of the HTTP server at `url` from its Date header. */
export async function readClock(
  source: string,
  url: string,
  clock: Pick<Clock, "nowMs">,
): Promise<Probe<ClockReading>> {
  return await probe(async (signal) => {
    const before = clock.nowMs();
    const response = await fetch(url, { signal });
    await response.body?.cancel();
    const after = clock.nowMs();
    const theirs = Date.parse(response.headers.get("date") ?? "");
    if (Number.isNaN(theirs)) throw new Error("the server's answer has no valid Date header");
    // The header is truncated to whole seconds, so add the average loss of half a second.
    return { source, offsetMs: theirs + 500 - (before + after) / 2 };
  }, TIMEOUT_MS);
}

/**
 * Checks the local clock, because peers refuse votes whose timestamp is too far off. The median of
 * the other clocks is the reference, so that one wrong clock causes no false alarm.
 */
export function checkClock(readings: readonly ClockReading[]): DoctorCheck {
  const { ok, warn, fail, skip } = verdicts("clock");
  const sorted = readings.map(({ offsetMs }) => offsetMs).toSorted((a, b) => a - b);
  const middle = sorted[Math.floor((sorted.length - 1) / 2)];
  if (middle === undefined) return skip("no other clock could be read for comparison");
  const off = Math.abs(middle);
  const said = `${seconds(off)} s ${middle > 0 ? "behind" : "ahead of"} ${readings.length === 1 ? (readings[0]?.source ?? "") : `the others (${readings.length} asked)`}`;
  const { clockSkewRejectedMs: rejectedMs, clockSkewToleratedMs: toleratedMs } = LIMITS;
  const advice = "set this machine's clock (chronyd or systemd-timesyncd)";
  if (off > rejectedMs)
    return fail(
      said,
      `${advice}: gossip is refused if clocks differ by more than ${rejectedMs / 1_000} s`,
    );
  if (off > toleratedMs) return warn(said, advice);
  const strays = readings.flatMap(({ source, offsetMs }) => {
    const by = Math.abs(offsetMs - middle);
    return by > toleratedMs
      ? `${source} is ${seconds(by)} s ${offsetMs > middle ? "ahead" : "behind"}`
      : [];
  });
  if (strays.length > 0)
    return warn(
      strays.join(", "),
      "tell the operators of those machines; this machine's clock agrees with the rest",
    );
  return ok(`within ${seconds(Math.max(off, 1_000))} s of ${readings.length} others`);
}

const seconds = (ms: number): number => Math.round(ms / 1_000);
