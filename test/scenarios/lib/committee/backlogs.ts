import { slopeOf } from "../bench/growth.ts";
import { samplesOf } from "../cluster/metrics.ts";
import type { Records } from "../whole/records.ts";
import type { Clients } from "./clients.ts";
import type { DilatedCluster } from "./dilated-cluster.ts";

/** The share of the offered load that each stage carried. Below 1, its backlog was growing. */
export interface Carried {
  readonly chain: number;
  readonly confirmations: number;
  /** etcd's revisions that reached PostgreSQL. Null in BFT mode. */
  readonly history: number | null;
}

/** How much a stage was offered, and how much of it was done then. */
type Progress = readonly [offered: number, done: number];

const METRICS_MS_MAX = 2_000;
/** A busy node confirms results only every three or four seconds. A longer pause is a stall. */
const CONFIRMING_STEP_MS_MAX = 5_000;

/**
 * Samples the progress of each stage while the offers go on, because a drain after them would hide
 * a growing backlog. A line through the samples evens out the steps of the chain's blocks.
 */
export class Backlogs {
  readonly #dilated: DilatedCluster;
  readonly #clients: Clients;
  readonly #records: Records;
  #samples: Record<keyof Carried, Progress[]> = { chain: [], confirmations: [], history: [] };
  /** The ids before this index count as confirmed. */
  #confirmed = 0;
  #steppedMs = Number.NEGATIVE_INFINITY;

  constructor(dilated: DilatedCluster, clients: Clients, records: Records) {
    this.#dilated = dilated;
    this.#clients = clients;
    this.#records = records;
  }

  get hasConfirmed(): boolean {
    return this.#confirmed > 0;
  }

  async sampleResults(): Promise<void> {
    const { offered } = this.#clients;
    await this.#records.refresh();
    this.#samples.chain.push([offered.length, this.#records.count]);
    const before = this.#confirmed;
    // Ask only for the last id of each request, so that these reads add little load.
    for (;;) {
      const dueMs = offered[this.#confirmed]?.dueMs;
      const last = offered.findLastIndex((id) => id.dueMs === dueMs);
      const mayBeConfirmed = last >= 0 && this.#confirmed < this.#records.count;
      if (!mayBeConfirmed || !(await this.#clients.isConfirmed(offered[last]))) break;
      this.#confirmed = last + 1;
    }
    // Only a step is sampled. Samples between such long steps would sway the line by a tenth.
    const nowMs = this.#dilated.nowMs();
    if (this.#confirmed === before && nowMs - this.#steppedMs < CONFIRMING_STEP_MS_MAX) return;
    this.#steppedMs = nowMs;
    this.#samples.confirmations.push([offered.length, this.#confirmed]);
  }

  async sampleHistory(): Promise<void> {
    for (const { url } of this.#dilated.cluster.submitters) {
      const samples = await samplesOf({ url, timeoutMs: METRICS_MS_MAX * this.#dilated.slowdown });
      const [done, lag] = ["projector_revision", "projector_lag_revisions"].map(
        (metric) => samples.find(({ name }) => name === metric)?.value,
      );
      if (done !== undefined && lag !== undefined) this.#samples.history.push([done + lag, done]);
    }
  }

  /** What was carried since the last call. */
  take(): Carried {
    const { chain, confirmations, history } = this.#samples;
    const lastStep = this.hasConfirmed ? confirmations.slice(-1) : [];
    this.#samples = { chain: [], confirmations: lastStep, history: [] };
    const hasHistory = this.#dilated.cluster.submitters.length > 0;
    return {
      chain: slopeOf(chain),
      confirmations: slopeOf(confirmations),
      history: hasHistory ? slopeOf(history) : null,
    };
  }
}
