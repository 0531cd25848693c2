import { LIMITS } from "@quorate/core";
import type { Clock } from "@quorate/ports";
import { type DoctorCheck, type Probe, probe, verdicts } from "./check.ts";

/** One other machine's time against this one's. */
export interface ClockReading {
  readonly source: string;
  /** Its time minus ours, in ms. Within a second: HTTP tells no more. */
  readonly offsetMs: number;
}

/** A person waits, and a slow answer tells the time badly. */
const TIMEOUT_MS = 3_000;

/** Asks the time of whatever answers HTTP at `url`, by the Date header. */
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
    if (Number.isNaN(theirs)) throw new Error("its answer has no date");
    // The header is cut off to the second: on average half a second is missing.
    return { source, offsetMs: theirs + 500 - (before + after) / 2 };
  }, TIMEOUT_MS);
}

/**
 * Votes carry their time, and others refuse what is too far off.
 * The middle of what the others say is taken for the time, so that one wrong one accuses nobody.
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
    return fail(said, `${advice}: gossip more than ${rejectedMs / 1_000} s off is refused`);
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
      "tell their operators; this machine's clock agrees with the rest",
    );
  return ok(`within ${seconds(Math.max(off, 1_000))} s of ${readings.length} others`);
}

const seconds = (ms: number): number => Math.round(ms / 1_000);
