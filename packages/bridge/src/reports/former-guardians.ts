import type { Clock } from "@quorate/core/ports";
import type { Trustee } from "./route-board.ts";
import type { ObservedGuard } from "./watch-board.ts";

/**
 * How often the guardians are read, in ms. A change of guardians must wait for the guard's delay,
 * so more frequent reads are not needed.
 */
const READ_EVERY_MS = 60_000;

type FormerGuardian = NonNullable<ObservedGuard["formerGuardians"]>[number];

interface Entry extends FormerGuardian {
  /**
   * `present` while the trustee is in the charter. After it leaves, `unread` until a read of the
   * chain shows that the guard still has its guardian, and then `listed`.
   */
  state: "present" | "unread" | "listed";
}

/** Reads the addresses of a guard's guardians, in lower case. */
export type ReadGuardians = (guard: string, signal: AbortSignal) => Promise<readonly string[]>;

/**
 * Remembers each trustee's last reported guardian. After the trustee has left the charter, it names
 * that guardian for as long as the guard lists it. A restart of the node forgets former trustees.
 */
export class FormerGuardians {
  readonly #read: ReadGuardians;
  readonly #clock: Clock;
  /**
   * Each trustee's last reported guardian, keyed by guard address and then by the trustee's peer
   * id.
   */
  readonly #entries = new Map<string, Map<string, Entry>>();
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(read: ReadGuardians, clock: Clock) {
    this.#read = read;
    this.#clock = clock;
  }

  /**
   * The guard's former guardians. A guardian that a current trustee reports is left out, as when a
   * trustee has only renewed its keys.
   */
  of(guard: string): readonly FormerGuardian[] {
    const entries = [...(this.#entries.get(guard)?.values() ?? [])];
    const present = entries.filter(({ state }) => state === "present");
    return entries
      .filter(({ state }) => state === "listed")
      .filter(({ guardian }) => !present.some((one) => one.guardian === guardian))
      .map(({ nodeId, guardian }) => ({ nodeId, guardian }));
  }

  /**
   * Stores the guardians that trustees report for these guards, and forgets all other guards. It
   * reads the chain only for a guard with a former trustee's guardian, and never rejects.
   */
  async refresh(
    guards: readonly ObservedGuard[],
    trustees: readonly Trustee[],
    signal: AbortSignal,
  ): Promise<void> {
    for (const known of this.#entries.keys())
      if (!guards.some(({ address }) => address === known)) this.#entries.delete(known);
    for (const guard of guards) this.#note(guard, trustees);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#dueMs) return;
    for (const [guard, entries] of this.#entries) {
      const former = [...entries].filter(([, { state }]) => state !== "present");
      if (former.length === 0) continue;
      this.#dueMs = nowMs + READ_EVERY_MS;
      // After a failed read the last state is kept. The node's other checks report failing
      // endpoints.
      const listed = await this.#read(guard, signal).catch(() => null);
      if (listed === null) continue;
      for (const [peerId, entry] of former)
        if (listed.includes(entry.guardian)) entry.state = "listed";
        else entries.delete(peerId);
    }
  }

  #note({ address, watches }: ObservedGuard, trustees: readonly Trustee[]): void {
    const entries = this.#entries.get(address) ?? new Map<string, Entry>();
    this.#entries.set(address, entries);
    for (const [peerId, entry] of entries)
      if (entry.state === "present" && !trustees.some((one) => one.peerId === peerId))
        entry.state = "unread";
    for (const { nodeId, peerId } of trustees) {
      const guardian = watches.find((watch) => watch.nodeId === nodeId)?.report?.guardian;
      if (guardian) entries.set(peerId, { nodeId, guardian, state: "present" });
    }
  }
}
