import type { ChangeSet, ClusterConfig } from "@quorate/core/ports";
import { bytesOfSet } from "../../submitter/history/change-bytes.ts";
import { type PackedChanges, packChanges } from "../../submitter/history/packed-changes.ts";
import type { HistoryEvent } from "./protocol.ts";

/**
 * Maximum memory of the waiting change sets, in bytes: about three seconds of 50,000 votes a
 * second. Beyond it they are dropped, and history reads them from etcd when it has time.
 */
const BYTES_MAX = 32_000_000;

/** The events that wait for the history thread. It is bounded, however long that thread stalls. */
export class Outbox {
  /** Only the newest configuration matters, and history may learn of it before older changes. */
  #config: ClusterConfig | null = null;
  /** The revisions up to this one were skipped. It precedes all of `#sets`. */
  #skippedThrough: bigint | null = null;
  #sets: PackedChanges[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#config === null && this.#skippedThrough === null && this.#sets.length === 0;
  }

  get hasConfig(): boolean {
    return this.#config !== null;
  }

  addConfig(config: ClusterConfig): void {
    this.#config = config;
  }

  addChanges(set: ChangeSet): void {
    const packed = packChanges(set);
    this.#sets.push(packed);
    this.#bytes += bytesOfSet(packed);
    for (const { partJson } of packed.parts) this.#bytes += partJson.length;
    if (this.#bytes > BYTES_MAX) this.skipThrough(set.revision);
  }

  skipThrough(revision: bigint): void {
    this.#skippedThrough = revision;
    this.#sets = [];
    this.#bytes = 0;
  }

  /** Removes all events, and returns them in order. */
  take(): HistoryEvent[] {
    const events: HistoryEvent[] = [];
    if (this.#config !== null) events.push({ kind: "config", config: this.#config });
    if (this.#skippedThrough !== null) events.push({ kind: "gap", revision: this.#skippedThrough });
    for (const packed of this.#sets) events.push({ kind: "changes", packed });
    this.#config = null;
    this.#skippedThrough = null;
    this.#sets = [];
    this.#bytes = 0;
    return events;
  }
}
