import { MACHINE_BUSY_MAX, SECONDS_MIN } from "./loads.ts";
import type { LoadResult } from "./run-load.ts";

/** A stage keeps up if it carries this share of its load. The rest is the error of the measurement. */
const CARRIED_MIN = 0.95;
/** It leaves room below the deployed limit of 512 MiB. */
const PEAK_MIB_MAX = 450;

/** The design's six success criteria, three that show a steady state, and one for memory. */
const CRITERIA: Readonly<Record<string, (result: LoadResult) => boolean>> = {
  "consensus within 2 s": ({ consensusP99Ms }) => consensusP99Ms < 2_000,
  "every Byzantine node detected": ({ undetected }) => undetected === 0,
  "no duplicate submission": ({ duplicates }) => duplicates === 0,
  "every vote and result arrives": ({ unfinished, wrongValues }) => unfinished + wrongValues === 0,
  "aborts within 100 ms": ({ abortsMs }) => abortsMs.every((ms) => ms < 100),
  "99.99 % uptime": ({ uptime }) => uptime >= 0.9999,
  "the chain keeps up": ({ carried }) => carried.chain >= CARRIED_MIN,
  "confirmations keep up": ({ carried }) => carried.confirmations >= CARRIED_MIN,
  "history keeps up": ({ carried }) => carried.history === null || carried.history >= CARRIED_MIN,
  [`no process above ${PEAK_MIB_MAX} MiB`]: ({ peaksMiB }) =>
    Object.values(peaksMiB).every((mib) => mib <= PEAK_MIB_MAX),
};

export const missedCriteria = (result: LoadResult): readonly string[] =>
  Object.keys(CRITERIA).filter((name) => !CRITERIA[name]!(result));

/** One core, and the error of the measurement. */
const THREAD_MAX = 1.05;

/** Why the times of a run do not show what a machine for each member would do. Null if they do. */
export function whyInvalid(result: LoadResult): string | null {
  const { measuredSeconds, machineBusy, node, submitter } = result;
  if (measuredSeconds < SECONDS_MIN) return `it measured less than ${SECONDS_MIN} seconds`;
  if (machineBusy > MACHINE_BUSY_MAX)
    return `the machine was ${Math.round(100 * machineBusy)} % busy: stop other work, or raise --slowdown`;
  const shares = [node, submitter].flatMap((load) => [load.mainThread, load.otherThread]);
  return shares.some((share) => share > THREAD_MAX) ? "a thread used more than one core" : null;
}

/** Results that are wrong at any speed. */
export function faultsOf({ wrongValues, honestBanned }: LoadResult): readonly string[] {
  return [
    ...(wrongValues > 0 ? [`${wrongValues} records have a wrong value`] : []),
    ...(honestBanned > 0 ? [`${honestBanned} honest trustees are banned`] : []),
  ];
}
