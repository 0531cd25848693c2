// What the manual says of a guard, as a program. Each method returns the outcome that the contract
// must have: the name of its revert, the kinds of its events, or "done".

import { CAPACITY, DAY, DELAY, REFILL } from "./guard-stage.ts";

export class GuardModel {
  /** The time of the call, in seconds. */
  now: number;
  owner: string;
  cluster = "0 old";
  isPaused = false;
  delay = DELAY;
  capacity = CAPACITY;
  refillSeconds = BigInt(REFILL);
  /** Whether each guardian is armed. */
  guardians: Map<string, boolean>;
  /** The paid hash of each KEY. */
  readonly paid = new Map<string, string>();
  readonly holds = new Map<string, { since: number; delay: number }>();
  readonly announced = new Map<string, number>();
  readonly #records = new Map<string, string>();
  /** What is missing from a full allowance, in parts of 1 / refillSeconds. */
  #missing = 0n;

  constructor(now: number, owner: string, guardians: readonly string[]) {
    this.now = now;
    this.owner = owner;
    this.guardians = new Map(guardians.map((guardian) => [guardian, true]));
  }

  get available(): bigint {
    return (this.capacity * this.refillSeconds - this.#missing) / this.refillSeconds;
  }

  advanceTo(time: number): void {
    const refilled = this.capacity * BigInt(time - this.now);
    this.#missing = refilled > this.#missing ? 0n : this.#missing - refilled;
    this.now = time;
    for (const [data, readyAt] of this.announced)
      if (time >= readyAt + 7 * DAY) this.announced.delete(data);
  }

  heldUntil(logHash: string): number | null {
    const hold = this.holds.get(logHash);
    return hold === undefined ? null : hold.since + Math.max(hold.delay, this.delay);
  }

  stateOf({ key, logHash }) {
    const { isPaused } = this;
    if (this.paid.has(key)) {
      const state = this.paid.get(key) === logHash ? "paid" : "displaced";
      return { state, heldUntil: null, isPaused };
    }
    const heldUntil = this.heldUntil(logHash);
    if (heldUntil === null) return { state: "open", heldUntil, isPaused };
    return { state: this.now < heldUntil ? "held" : "matured", heldUntil, isPaused };
  }

  record(cluster: string, { key, logHash }, attempt: number): void {
    const id = `${cluster} ${key}:${attempt}`;
    if (!this.#records.has(id)) this.#records.set(id, logHash);
  }

  present({ key, logHash }, attempt: number, amount: bigint, isRefused: boolean): string {
    if (this.isPaused) return "EnforcedPause";
    if (this.paid.has(key)) return "AlreadySpent";
    const recorded = this.#records.get(`${this.cluster} ${key}:${attempt}`);
    if (recorded !== logHash) return recorded === undefined ? "NotRecorded" : "WrongValue";
    const { state } = this.stateOf({ key, logHash });
    if (state === "held") return "StillHeld";
    if (state === "open" && amount > this.available) {
      this.holds.set(logHash, { since: this.now, delay: this.delay });
      return "held";
    }
    if (isRefused) return "TransferFailed";
    if (state === "open") this.#missing += amount * this.refillSeconds;
    this.holds.delete(logHash);
    this.paid.set(key, logHash);
    return "paid";
  }

  pause(from: string): string {
    if (this.isPaused) return "EnforcedPause";
    if (from !== this.owner) {
      if (!this.guardians.has(from)) return "NotAGuardian";
      if (!this.guardians.get(from)) return "NotArmed";
      this.guardians.set(from, false);
    }
    this.isPaused = true;
    return "paused";
  }

  resume(): string {
    if (!this.isPaused) return "ExpectedPause";
    this.isPaused = false;
    for (const hold of this.holds.values()) hold.since = this.now;
    return "resumed";
  }

  rearm(guardian: string): string {
    if (!this.guardians.has(guardian)) return "NotAGuardian";
    this.guardians.set(guardian, true);
    return "done";
  }

  cancelHold(logHash: string): string {
    return this.holds.delete(logHash) ? "cancelled" : "NotHeld";
  }

  announce(data: string): string {
    this.announced.set(data, this.now + this.delay);
    return "announced";
  }

  revoke(data: string): string {
    return this.announced.delete(data) ? "done" : "NotAnnounced";
  }

  move(data: string, cluster: string, forged): string {
    return this.#ifAnnounced(data, () => {
      this.cluster = cluster;
      this.holds.clear();
      const unspent = forged.filter(
        ({ key, logHash }) => this.paid.get(key) === logHash && this.paid.delete(key),
      );
      return `${"unspent ".repeat(unspent.length)}moved`;
    });
  }

  setAllowance(data: string, capacity: bigint, refillSeconds: bigint): string {
    const change = () => {
      const kept = this.available < capacity ? this.available : capacity;
      Object.assign(this, { capacity, refillSeconds });
      this.#missing = (capacity - kept) * refillSeconds;
    };
    const rate = Number(capacity) / Number(refillSeconds);
    const isRaise =
      capacity > this.capacity || rate > Number(this.capacity) / Number(this.refillSeconds);
    return isRaise ? this.#ifAnnounced(data, change) : (change() ?? "done");
  }

  setDelay(data: string, delay: number): string {
    const change = () => void (this.delay = delay);
    return delay < this.delay ? this.#ifAnnounced(data, change) : (change() ?? "done");
  }

  setGuardians(data: string, guardians: readonly string[]): string {
    return this.#ifAnnounced(data, () => {
      this.guardians = new Map(guardians.map((guardian) => [guardian, true]));
    });
  }

  takeOwnership(data: string, heir: string): string {
    return this.#ifAnnounced(data, () => {
      this.owner = heir;
      this.announced.clear();
    });
  }

  #ifAnnounced(data: string, change: () => string | undefined): string {
    const readyAt = this.announced.get(data);
    if (readyAt === undefined) return "NotAnnounced";
    if (this.now < readyAt) return "NotReady";
    this.announced.delete(data);
    return change() ?? "done";
  }
}
