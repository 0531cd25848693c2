import {
  type Charter,
  fromBase64,
  LogPace,
  type PeerId,
  toBase64,
  utf8,
  type Verify,
} from "@quorate/core";
import type { Clock, Logger, VoteSigner } from "@quorate/core/ports";
import type { Block } from "../../consensus/messages.ts";
import { type Event, step } from "../../consensus/replica.ts";
import type { Context, Effect, Replica } from "../../consensus/state.ts";
import type { Segment } from "../handover/segments.ts";
import { COST_MS } from "../peers/costs.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import type { StateNotes } from "../peers/state-notes.ts";

/** The interface that consensus needs from the state machine whose blocks it orders. */
export interface Application {
  /**
   * Returns a new replica if the consensus log restarts before the next block, or else the given
   * replica.
   */
  align(replica: Replica): Replica;
  segment(): Segment;
  isHalted(): boolean;
  hasWork(): boolean;
  /** Whether the work fills a block or holds evidence, so that a leader proposes it at once. */
  isUrgent(): boolean;
  /** The time before which a leader proposes only urgent work, on the monotonic clock. */
  pacedUntilMs(): number;
  /** The next time at which a timer may create work, on the monotonic clock. */
  dueAfter(nowMs: number): number;
  /** The payload of this trustee's next block. */
  propose(): string;
  /**
   * A fallback payload without evidence or reports, used if the payload from `propose` is invalid.
   */
  proposePlain(): string;
  isValid(block: Block): boolean;
  /** Executes a final block. Called once for each block, in order, after the block is stored. */
  execute(block: Block): void;
  /** Awaited after each `execute`, before anything else happens. */
  afterBlock(): Promise<void>;
  /** Whether too many recent blocks have changed nothing. */
  isIdling(): boolean;
  /** Called when a peer reports that it has pruned the block that this node needs next. */
  onPruned(): void;
  /** Called when this trustee begins to sign or to rejoin, before the step's effects run. */
  onStanding(before: Replica, after: Replica): void;
}

export interface DriverDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly store: LocalLog;
  readonly network: PeerNetwork;
  readonly stateNotes: StateNotes;
  readonly yieldTurn: () => Promise<void>;
}

const FAULTS = {
  equivocation: "a trustee has signed twice in a round of the log",
  withholding: "a trustee withholds blocks or is slow with them, so other peers are asked instead",
};

/**
 * Runs the pure consensus `step` against disk and network. The TLA+ model assumes three things:
 *
 * 1. The driver handles one event at a time. The caller awaits `handle`.
 * 2. It runs effects in order, and none until every earlier `persist` is durable.
 * 3. It stores and executes a final block, and reports `executed`, before any other event.
 */
export class Driver {
  readonly #deps: DriverDependencies;
  readonly #logPace = new LogPace();
  #replica: Replica;
  #tickDueMs = 0;

  constructor(replica: Replica, dependencies: DriverDependencies) {
    this.#replica = replica;
    this.#deps = dependencies;
  }

  get replica(): Replica {
    return this.#replica;
  }

  get tickDueMs(): number {
    return this.#tickDueMs;
  }

  /** Requests an immediate tick, because the application may have new work. */
  requestTick(): void {
    this.#tickDueMs = 0;
  }

  /**
   * Processes one event. Rejects if the disk fails.
   * @returns the estimated CPU cost of the event, in ms
   */
  async handle(first: Event, application: Application): Promise<number> {
    const { store, yieldTurn } = this.#deps;
    let workMs: number = COST_MS.packet;
    let event = first;
    for (;;) {
      for (const effect of this.#step(event, application)) {
        if (effect.kind === "persist") await store.blocks.persist(effect.journal);
        else workMs += this.#carryOut(effect, application);
      }
      const hasFinalized = this.#replica.committee === null;
      if (!hasFinalized) return workMs;
      await application.afterBlock();
      // Yield, so that a long catch-up does not starve the node's API and its watch on the tally.
      await yieldTurn();
      event = { kind: "executed", committee: store.tally.committee };
    }
  }

  #step(event: Event, application: Application): readonly Effect[] {
    const aligned = application.align(this.#replica);
    if (aligned !== this.#replica) {
      this.#replica = aligned;
      // After a restart of the consensus log, the next block may be signed by a different committee
      // from the tally's.
      const { committee } = aligned;
      return this.#step(
        "committee" in event && committee ? { ...event, committee } : event,
        application,
      );
    }
    const context = this.#context(application);
    const { state, effects, dueMs } = step(this.#replica, event, context);
    if (state.standing !== this.#replica.standing) application.onStanding(this.#replica, state);
    this.#replica = state;
    // Set before any effect pauses, so that a `requestTick` during that pause is not overwritten.
    this.#tickDueMs = Math.min(dueMs, application.dueAfter(context.nowMs));
    return effects;
  }

  #context(application: Application): Context {
    const { clock, signer, network, store } = this.#deps;
    const { charter, isOpening, end } = application.segment();
    const signers = isOpening ? charter : store.tally.charter;
    return {
      isHalted: application.isHalted(),
      lastBlock: end,
      nowMs: clock.monotonicMs(),
      isIdling: application.isIdling(),
      pacedUntilMs: application.pacedUntilMs(),
      sign: (text) => toBase64(signer.sign(utf8(text))),
      verify: (peer, text, signature) => this.#verify(signers, peer, text, signature),
      // A frozen process keeps its connections open for a while, so also require recent messages.
      isConnected: (peer) => network.isConnected(peer) && store.isOnline(peer),
      hasWork: () => application.hasWork(),
      isUrgent: () => application.isUrgent(),
      payload: () => application.propose(),
      plainPayload: () => application.proposePlain(),
      isValid: (block) => application.isValid(block),
    };
  }

  #verify(signers: Charter, peer: PeerId, text: string, signature: string): boolean {
    const { signer, verify } = this.#deps;
    const holder = peer === this.#replica.self ? signer : signers.byPeerId.get(peer);
    const bytes = fromBase64(signature);
    return holder !== undefined && bytes !== null && verify(holder.publicKey, utf8(text), bytes);
  }

  /**
   * Performs one effect of a consensus step.
   * @returns the estimated CPU cost to charge to the packet's sender, in ms
   */
  #carryOut(effect: Exclude<Effect, { kind: "persist" }>, application: Application): number {
    const { logger, clock, store, network, stateNotes } = this.#deps;
    switch (effect.kind) {
      case "send":
        if (effect.packet.kind === "head") stateNotes.sendHeartbeat(effect.to, effect.packet);
        else network.sendPacket(effect.to, JSON.stringify(effect.packet));
        return 0;
      case "final":
        store.blocks.append(effect.final);
        application.execute(effect.final.block);
        return 0;
      case "pruned":
        application.onPruned();
        return 0;
      case "serve": {
        const { height } = effect;
        // Report blocks that a restart has dropped as pruned, so that the peer asks another
        // trustee.
        const finals = application.segment().isDropped ? [] : store.blocks.from(height);
        const isPruned = finals.length === 0 && height <= store.tally.head.height;
        const json = isPruned
          ? JSON.stringify({ kind: "pruned", height })
          : `{"kind":"finals","finals":[${finals.join()}]}`;
        network.sendPacket(effect.to, json);
        return json.length * COST_MS.servedByte;
      }
      case "equivocation":
      case "withholding":
        if (this.#logPace.isDue(`${effect.kind} ${effect.peer}`, clock.monotonicMs()))
          logger.error(FAULTS[effect.kind], { ...effect, nodeId: store.tally.nameOf(effect.peer) });
        return COST_MS.fault;
    }
  }
}
