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

  constructor(dilated: DilatedCluster, clients: Clients, records: Records) {
    this.#dilated = dilated;
    this.#clients = clients;
    this.#records = records;
  }

  async sampleResults(): Promise<void> {
    const { offered } = this.#clients;
    await this.#records.refresh();
    this.#samples.chain.push([offered.length, this.#records.count]);
    // Ask only for the last id of each request, so that the questions add little load.
    for (;;) {
      const dueMs = offered[this.#confirmed]?.dueMs;
      const last = offered.findLastIndex((id) => id.dueMs === dueMs);
      const mayBeConfirmed = last >= 0 && this.#confirmed < this.#records.count;
      if (!mayBeConfirmed || !(await this.#isConfirmed(offered[last].txId))) break;
      this.#confirmed = last + 1;
    }
    this.#samples.confirmations.push([offered.length, this.#confirmed]);
  }

  async sampleHistory(): Promise<void> {
    for (const submitter of this.#dilated.cluster.submitters) {
      const samples = await samplesOf(submitter);
      const [done, lag] = ["projector_revision", "projector_lag_revisions"].map(
        (metric) => samples.find(({ name }) => name === metric)?.value,
      );
      if (done !== undefined && lag !== undefined) this.#samples.history.push([done + lag, done]);
    }
  }

  /** What was carried since the last call. */
  take(): Carried {
    const { chain, confirmations, history } = this.#samples;
    this.#samples = { chain: [], confirmations: [], history: [] };
    const hasHistory = this.#dilated.cluster.submitters.length > 0;
    return {
      chain: slopeOf(chain),
      confirmations: slopeOf(confirmations),
      history: hasHistory ? slopeOf(history) : null,
    };
  }

  async #isConfirmed(txId: string): Promise<boolean> {
    const { url, token } = this.#dilated.nodes.at(-1);
    const headers = { authorization: `Bearer ${token}` };
    const view = await fetch(`${url}/v1/transactions/${txId}`, { headers })
      .then((response) => response.json())
      .catch(() => null);
    return view?.status === "CONFIRMED";
  }
}
