import { cpus } from "node:os";
import type { LocalApp } from "@quorate/dev/cluster";
import { cpuMsOf, sum } from "../bench/usage.ts";
import { samplesOf } from "../cluster/metrics.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";
import { threadTimesOf } from "./threads.ts";

/** The load on the busiest process of a kind. 1 is a whole dilated core. */
export interface Load {
  readonly mainThread: number;
  readonly otherThread: number;
}

/** What the etcd server needs, for each dilated second. It is not held to any number of cores. */
export interface EtcdLoad {
  readonly cores: number;
  /** The gRPC messages to and from its clients. */
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

export interface Usage {
  readonly node: Load;
  readonly submitter: Load;
  /** Null in BFT mode. */
  readonly etcd: EtcdLoad | null;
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

/** Starts to measure the real machine. @returns the share of its cores that has been in use since */
export function startMachineMeter(): () => number {
  const before = machineTimes();
  return () => {
    const now = machineTimes();
    return 1 - (now.idle - before.idle) / (now.all - before.all);
  };
}

/** What etcd has used since its start. */
async function etcdTotals({ cluster: { servers } }: DilatedCluster) {
  if (servers.order !== "etcd") return null;
  const [member] = servers.etcd.members;
  const cpuMs = cpuMsOf(member);
  const samples = await samplesOf({ url: member.clientUrl });
  const bytesOf = (way: string): number =>
    samples.find(({ name }) => name === `etcd_network_client_grpc_${way}_bytes_total`)?.value ??
    Number.NaN;
  return { cpuMs, sentBytes: bytesOf("sent"), receivedBytes: bytesOf("received") };
}

/** Starts to measure CPU time, and etcd's bytes. @returns ends the measurement */
export async function startMeter(dilated: DilatedCluster): Promise<() => Promise<Usage>> {
  const etcdBefore = await etcdTotals(dilated);
  const timesOf = ({ pid }: LocalApp) => threadTimesOf(pid ?? 0);
  const before = new Map(dilated.apps.map((app) => [app, timesOf(app)]));
  const machineBusy = startMachineMeter();
  const startMs = dilated.nowMs();
  return async () => {
    const lengthMs = dilated.nowMs() - startMs;
    const loadOf = (apps: readonly LocalApp[]): Load => {
      const threads = apps.flatMap((app) =>
        Array.from(timesOf(app), ([tid, usedMs]) => ({
          isMain: tid === app.pid,
          share: (usedMs - (before.get(app)?.get(tid) ?? 0)) / lengthMs,
        })),
      );
      const busiest = (isMain: boolean): number =>
        Math.max(...threads.filter((one) => one.isMain === isMain).map(({ share }) => share));
      return { mainThread: busiest(true), otherThread: busiest(false) };
    };
    const usage = {
      node: loadOf(dilated.nodes),
      submitter: loadOf(dilated.cluster.submitters),
      machineBusy: machineBusy(),
    };
    const etcd = await etcdTotals(dilated);
    if (etcd === null || etcdBefore === null) return { ...usage, etcd: null };
    const eachMs = (total: keyof typeof etcd): number =>
      (etcd[total] - etcdBefore[total]) / lengthMs;
    return {
      ...usage,
      etcd: {
        // etcd's own timers are not slowed, so its idle work would count that many times.
        cores: eachMs("cpuMs") - dilated.etcdIdleShare * (dilated.slowdown - 1),
        sentBytes: 1_000 * eachMs("sentBytes"),
        receivedBytes: 1_000 * eachMs("receivedBytes"),
      },
    };
  };
}
