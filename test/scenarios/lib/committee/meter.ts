import { cpus } from "node:os";
import type { LocalApp } from "@quorate/dev/cluster";
import { sum } from "../bench/usage.ts";
import { peakOf } from "../cluster/peak-memory.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";
import { threadTimesOf } from "./threads.ts";

/** The load on the busiest process of a kind. 1 is a whole dilated core. */
export interface Load {
  readonly mainThread: number;
  readonly otherThread: number;
  /** The most resident memory since its start. */
  readonly mib: number;
}

export interface Usage {
  readonly node: Load;
  readonly submitter: Load;
  /** The share of the real machine's cores that was in use. */
  readonly machineBusy: number;
}

function machineTimes(): { readonly idle: number; readonly all: number } {
  const times = cpus().map((cpu) => cpu.times);
  return {
    idle: sum(times.map(({ idle }) => idle)),
    all: sum(times.flatMap((one) => Object.values(one))),
  };
}

/** Starts to measure CPU time and memory. @returns ends the measurement */
export function startMeter(dilated: DilatedCluster): () => Usage {
  const timesOf = ({ pid }: LocalApp) => threadTimesOf(pid ?? 0);
  const before = new Map(dilated.apps.map((app) => [app, timesOf(app)]));
  const machineBefore = machineTimes();
  const startMs = dilated.nowMs();
  return () => {
    const lengthMs = dilated.nowMs() - startMs;
    const machine = machineTimes();
    const loadOf = (apps: readonly LocalApp[]): Load => {
      const threads = apps.flatMap((app) =>
        Array.from(timesOf(app), ([tid, usedMs]) => ({
          isMain: tid === app.pid,
          share: (usedMs - (before.get(app)?.get(tid) ?? 0)) / lengthMs,
        })),
      );
      const busiest = (isMain: boolean): number =>
        Math.max(...threads.filter((one) => one.isMain === isMain).map(({ share }) => share));
      const mib = Math.max(...apps.map(({ pid }) => peakOf(pid)));
      return { mainThread: busiest(true), otherThread: busiest(false), mib };
    };
    return {
      node: loadOf(dilated.nodes),
      submitter: loadOf(dilated.cluster.submitters),
      machineBusy: 1 - (machine.idle - machineBefore.idle) / (machine.all - machineBefore.all),
    };
  };
}
