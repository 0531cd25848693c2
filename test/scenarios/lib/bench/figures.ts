import { serverVersions } from "@quorate/dev/servers";
import { measureMachine } from "../machine.ts";

/** The run in the middle. */
export function median<T>(runs: readonly T[], of: (run: T) => number): T {
  const middle = runs.toSorted((a, b) => of(a) - of(b))[Math.floor(runs.length / 2)];
  if (middle === undefined) throw new Error("no run to take the median of");
  return middle;
}

/** What figures come from. */
export async function platform(): Promise<object> {
  return { machine: measureMachine(), servers: await serverVersions() };
}
