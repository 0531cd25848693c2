import { createHash } from "node:crypto";
import type { CheckReport } from "../check/judge.ts";
import { quantile } from "./quantile.ts";
import type { Uptime } from "./uptime.ts";

export interface Measured {
  /** Of each transaction that honest trustees were to agree on: from when its votes were due to its decision, in ms; endless when it never came. */
  readonly latenciesMs: readonly number[];
  /** How many of them were still undecided when the offers ended. */
  readonly behind: number;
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

/** A cluster that keeps up has only the newest ids open, so this share shrinks as a run gets longer. */
const BEHIND_SHARE_MAX = 0.15;
const UPTIME = 0.9999;

const ms = (value: number): string =>
  Number.isFinite(value) ? `${Math.round(value)} ms` : "never";
const percent = (value: number): string => `${(100 * value).toFixed(3)} %`;
const digest = (votes: readonly string[]): string =>
  createHash("sha256").update(votes.toSorted().join("\n")).digest("hex").slice(0, 16);

/** What a load must meet. Times are only reported. The short run is too brief for the criteria with `isShare`. */
export function judgeCriteria(measured: Measured) {
  const { latenciesMs, behind, planted, caught, honestBanned, abortsMs, cast } = measured;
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
      name: "all transactions reach consensus",
      measured: `p50 ${ms(quantile(latenciesMs, 0.5))}, p99 ${ms(p99)}, ${never} of ${latenciesMs.length} never`,
      passed: latenciesMs.length > 0 && never === 0,
    },
    {
      name: "the cluster keeps up",
      measured: `${behind} of ${latenciesMs.length} undecided when the offers ended`,
      passed: behind <= BEHIND_SHARE_MAX * latenciesMs.length,
      isShare: true,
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
      name: "all Byzantine transactions aborted",
      measured: abortsMs.length === 0 ? "no Byzantine transactions" : abortsMs.map(ms).join(", "),
      passed: abortsMs.every(Number.isFinite),
    },
    // With n looks and none of them down, the share that is up is above 1 - 3/n with 95 % confidence.
    {
      name: "99.99 % uptime",
      measured: `${percent(share)} of ${looks} looks (so many can show ${percent(1 - 3 / Math.max(3, looks))}); ${failed} of ${probes} single answers missing`,
      passed: looks > 0 && share >= UPTIME,
      isShare: true,
    },
  ];
}
