import { createHash } from "node:crypto";
import type { CheckReport } from "../check/judge.ts";
import { quantile } from "./quantile.ts";
import type { Uptime } from "./uptime.ts";

export interface Measured {
  /** Of each transaction that honest trustees were to agree on: from when its votes were due to its decision, in ms; endless when it never came. */
  readonly latenciesMs: readonly number[];
  /** Trustees that broke a rule, and those of them that are banned. */
  readonly planted: number;
  readonly caught: number;
  readonly honestBanned: number;
  /** From the publication of a crime to the abort as an etcd watcher sees it, in ms; endless when it never came. */
  readonly abortsMs: readonly number[];
  /** `txId/nodeId` to the value of every vote that was to be cast. */
  readonly cast: ReadonlyMap<string, string>;
  readonly uptime: Uptime;
  readonly report: CheckReport;
}

const CONSENSUS_MS = 2_000;
const ABORT_MS = 100;
const UPTIME = 0.9999;

const ms = (value: number): string =>
  Number.isFinite(value) ? `${Math.round(value)} ms` : "never";
const percent = (value: number): string => `${(100 * value).toFixed(3)} %`;
const digest = (votes: readonly string[]): string =>
  createHash("sha256").update(votes.toSorted().join("\n")).digest("hex").slice(0, 16);

/** What a load must meet. A slow machine fails those `byClock`: the short run does not ask for them. */
export function judgeCriteria(measured: Measured) {
  const { latenciesMs, planted, caught, honestBanned, abortsMs, cast } = measured;
  const { figures, spoken } = measured.report;
  const { looks, down, probes, failed } = measured.uptime;
  const p99 = quantile(latenciesMs, 0.99);
  const never = latenciesMs.filter((one) => !Number.isFinite(one)).length;
  const all = [...cast].map(([place, value]) => `${place}=${value}`);
  const there = [...cast.keys()].flatMap((place) =>
    spoken.has(place) ? [`${place}=${spoken.get(place)}`] : [],
  );
  const share = 1 - down / Math.max(1, looks);
  return [
    {
      name: "all transactions reach consensus within 2 s (p99)",
      measured: `p50 ${ms(quantile(latenciesMs, 0.5))}, p99 ${ms(p99)}, ${never} of ${latenciesMs.length} never`,
      passed: latenciesMs.length > 0 && never === 0 && p99 <= CONSENSUS_MS,
      byClock: true,
    },
    {
      name: "zero Byzantine nodes go undetected",
      measured: `${caught} of ${planted} banned, ${honestBanned} honest banned`,
      passed: caught === planted && honestBanned === 0,
    },
    // By the contract's own events: neither a second record nor one that only the contract refused.
    {
      name: "zero duplicate blockchain submissions",
      measured: `${figures.duplicates} among ${figures.recordedOnChain} records`,
      passed: figures.duplicates === 0,
    },
    // Of every vote handed to a node: transaction, trustee and value, as its verified signature in etcd says them.
    {
      name: "zero message loss (verified via checksums)",
      measured: `${all.length - there.length} of ${all.length} votes not recorded; SHA-256 cast ${digest(all)}, recorded ${digest(there)}`,
      passed: digest(all) === digest(there) && all.length > 0,
    },
    // From just before the vote that completes the crime is handed to the network: gossip, commit and two hops of the harness are in it.
    {
      name: "all Byzantine transactions aborted within 100 ms",
      measured: abortsMs.length === 0 ? "no Byzantine transactions" : abortsMs.map(ms).join(", "),
      passed: abortsMs.every((one) => one <= ABORT_MS),
      byClock: true,
    },
    // With n looks and none of them down, the share that is up is above 1 - 3/n with 95 % confidence.
    {
      name: "99.99 % uptime",
      measured: `${percent(share)} of ${looks} looks (so many can show ${percent(1 - 3 / Math.max(3, looks))}); ${failed} of ${probes} single answers missing`,
      passed: looks > 0 && share >= UPTIME,
      byClock: true,
    },
  ];
}
