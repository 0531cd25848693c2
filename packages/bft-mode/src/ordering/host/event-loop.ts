import { ok, type PeerId, parseJson } from "@quorate/core";
import type { Clock } from "@quorate/core/ports";
import { News, type Options } from "@quorate/core/runtime";
import { readPacket } from "../../consensus/messages.ts";
import type { Event } from "../../consensus/replica.ts";
import { COST_MS } from "../peers/costs.ts";
import { readNote } from "../peers/notes.ts";
import type { LogApplication } from "./log-application.ts";
import type { LogParts } from "./parts.ts";
import { routeNote } from "./route-note.ts";

interface Queued {
  readonly event: Event;
  /**
   * Called with the event's estimated CPU cost. The sender's next packet is not read until then.
   */
  readonly onHandled?: (workMs: number) => void;
}

const BEAT_MS = 2_000;
/** How long a peer's reported height counts as fresh, in ms. Peers report it every 3 s. */
const HEARD_MS = 4_500;

/**
 * Receives the peers' messages, and feeds the driver one event at a time. Periodic maintenance runs
 * between events.
 */
export class EventLoop {
  readonly #parts: LogParts;
  readonly #application: LogApplication;
  readonly #clock: Clock;
  readonly #queue: Queued[] = [];
  readonly #news = new News();
  #beatDueMs = 0;
  /** When each peer last reported its height, on the monotonic clock. */
  readonly #heardMs = new Map<PeerId, number>();

  constructor(parts: LogParts, application: LogApplication, clock: Clock) {
    this.#parts = parts;
    this.#application = application;
    this.#clock = clock;
  }

  /** Wakes the loop, because a component may have new work. */
  wake(): void {
    this.#news.tell();
  }

  /**
   * Whether the peer has reported its height recently. A connection can look open long after it was
   * cut.
   */
  hasHeard(peer: PeerId): boolean {
    return this.#clock.monotonicMs() - (this.#heardMs.get(peer) ?? -Infinity) < HEARD_MS;
  }

  /**
   * Processes events until the signal aborts. Rejects if the disk fails, or this node's state has
   * diverged from the quorum's.
   */
  async run(options: Options): Promise<void> {
    const { driver, ledger, snapshots, store } = this.#parts;
    const application = this.#application;
    const clock = this.#clock;
    while (!options.signal.aborted) {
      const nowMs = clock.monotonicMs();
      const upkeepDueMs = Math.min(application.commitDueMs, ledger.certifyDueMs, this.#beatDueMs);
      if (nowMs >= upkeepDueMs) {
        await this.#doUpkeep(nowMs);
      } else if (snapshots.hasWork) {
        const { height } = store.tally.head;
        const isInstalled = await snapshots.work(options.signal);
        if (isInstalled) await driver.handle(application.skipFrom(height), application);
      } else if (this.#queue.length > 0 || nowMs >= driver.tickDueMs) {
        // Leave the event in the queue while it is handled, so that its sender is released even if
        // this throws.
        const [queued] = this.#queue;
        const workMs = await driver.handle(queued?.event ?? { kind: "tick" }, application);
        if (queued !== undefined) this.#queue.shift();
        if (queued?.event.kind === "packet" && queued.event.packet.kind === "head")
          this.#heardMs.set(queued.event.from, nowMs);
        queued?.onHandled?.(workMs);
      } else {
        const waitMs = Math.ceil(Math.min(upkeepDueMs, driver.tickDueMs) - nowMs);
        const cancel = clock.schedule(waitMs, () => this.#news.tell());
        await this.#news.next(options);
        cancel();
      }
    }
  }

  /**
   * Releases the senders of all queued packets. Call it after `run` has ended, so that no peer's
   * stream stays blocked.
   */
  releaseSenders(): void {
    for (const { onHandled } of this.#queue.splice(0)) onHandled?.(0);
  }

  onConnect(peer: PeerId): void {
    const { divergence, stateNotes, store, snapshots, handover, poll } = this.#parts;
    if (divergence.isFound) return;
    stateNotes.onConnect(peer);
    store.roster.onConnect(peer);
    snapshots.onConnect(peer);
    handover.onConnect(peer);
    poll.onConnect(peer);
    this.#enqueue({ event: { kind: "connected", peer } });
  }

  /**
   * Handles one message from a peer.
   * @returns its estimated CPU cost, in ms
   */
  async receive(from: PeerId, data: Uint8Array, { signal }: Options): Promise<number> {
    const { divergence, stateNotes, store } = this.#parts;
    if (divergence.isFound) return COST_MS.packet;
    const json = parseJson(Buffer.from(data).toString(), "", ok);
    if (!json.ok || signal.aborted) return COST_MS.fault;
    const packet = readPacket(json.value, "");
    if (packet.ok) {
      store.roster.onPacket(from);
      if (packet.value.kind === "head") stateNotes.onHeartbeat(from, json.value);
      const event: Event = { kind: "packet", from, packet: packet.value };
      return new Promise((onHandled) => this.#enqueue({ event, onHandled }));
    }
    const note = readNote(json.value);
    if (note !== null) stateNotes.onNote(from, note, json.value);
    const workMs = note && (await routeNote(from, note, this.#parts));
    return workMs ?? COST_MS.note + data.length * COST_MS.noteByte;
  }

  #enqueue(queued: Queued): void {
    this.#queue.push(queued);
    this.#news.tell();
  }

  async #doUpkeep(nowMs: number): Promise<void> {
    const { store, network, driver, mempool, snapshots, handover, ledger } = this.#parts;
    if (nowMs >= this.#application.commitDueMs) this.#application.commit();
    if (nowMs >= this.#beatDueMs) {
      this.#beatDueMs = nowMs + BEAT_MS;
      // Count a peer with a queued packet as online. It only seems silent because its next packet
      // is not read until this one is handled.
      for (const { event } of this.#queue)
        if (event.kind === "packet") store.roster.onPacket(event.from);
      store.roster.beat();
      network.beat(store, driver.replica);
      store.blocks.note("day-timers", "", mempool.timers.save("day"));
      snapshots.beat();
      handover.beat();
    }
    await ledger.certify();
  }
}
