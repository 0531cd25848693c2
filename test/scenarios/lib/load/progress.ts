import { setTimeout as sleep } from "node:timers/promises";
import { type Change, watchPrefix } from "../check/etcd-gateway.ts";
import type { Places } from "../check/find.ts";
import { bansIn, readFile } from "../check/log-files.ts";

const POLL_MS = 200;

/** When each thing was first seen of a transaction, in ms of this process's monotonic clock. */
export interface Course {
  opened?: number;
  decided?: number;
  claimed?: number;
  confirmed?: number;
  aborted?: number;
}

const STEP_OF: Readonly<Record<string, readonly (keyof Course)[]>> = {
  COLLECTING: ["opened"],
  THRESHOLD_REACHED: ["opened", "decided"],
  SUBMITTED: ["opened", "decided", "claimed"],
  CONFIRMED: ["opened", "decided", "claimed", "confirmed"],
  ABORTED_BYZANTINE: ["opened", "aborted"],
};

/** Follows a cluster's statuses and bans as etcd tells them, by a watch of its own. */
export class Progress {
  readonly courses = new Map<string, Course>();
  /** By peer id, first seen. */
  readonly bans = new Map<string, number>();
  readonly #stopping = new AbortController();
  #ended: readonly Promise<void>[] = [];

  static async follow(places: Places): Promise<Progress> {
    const progress = new Progress();
    if (places.logs !== null) {
      progress.#ended = places.logs.map((directory) => progress.#poll(directory));
      return progress;
    }
    const { etcd, clusterId } = places;
    const root = `/quorate/${clusterId}/`;
    const { signal } = progress.#stopping;
    const watches = [
      watchPrefix(etcd, `${root}transaction_status/`, (c) => progress.#status(c), signal),
      watchPrefix(etcd, `${root}banned/`, (c) => progress.#ban(c), signal),
    ];
    progress.#ended = (await Promise.all(watches)).map(({ ended }) => ended);
    return progress;
  }

  /** A node's files are up to a second behind. Each change of a row gives it the highest rowid. */
  async #poll(directory: string): Promise<void> {
    for (let last = 0; !this.#stopping.signal.aborted; await sleep(POLL_MS))
      try {
        readFile(directory, "state", (rows) => {
          for (const row of rows(
            `SELECT rowid, id, status FROM tx WHERE rowid >= ${last} ORDER BY rowid`,
          )) {
            this.#status({ key: row["id"]!, value: row["status"]! });
            last = row["rowid"]!;
          }
          for (const key of bansIn(rows).keys()) this.#ban({ key, value: "" });
        });
      } catch {
        // The node is making its tables, or has lost its disk.
        last = 0;
      }
  }

  #status({ key, value }: Change): void {
    const nowMs = performance.now();
    const course = this.courses.get(key) ?? {};
    this.courses.set(key, course);
    for (const step of STEP_OF[value ?? ""] ?? []) course[step] ??= nowMs;
  }

  #ban({ key, value }: Change): void {
    if (value !== null && !this.bans.has(key)) this.bans.set(key, performance.now());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#ended);
  }
}
