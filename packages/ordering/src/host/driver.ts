import {
  type Block,
  type Context,
  type Effect,
  type Event,
  type Replica,
  step,
} from "@quorate/consensus";
import {
  type Charter,
  fromBase64,
  LogPace,
  type PeerId,
  toBase64,
  utf8,
  type Verify,
} from "@quorate/core";
import type { Clock, Logger, VoteSigner } from "@quorate/ports";
import type { Segment } from "../handover/segments.ts";
import type { LocalLog } from "../peers/local-log.ts";
import type { PeerNetwork } from "../peers/peer-network.ts";
import { COST_MS } from "../peers/costs.ts";

/** What consensus asks of the state machine whose blocks it orders. */
export interface Application {
  /** Another replica, if the log restarts before the next block. Else the given one. */
  align(replica: Replica): Replica;
  segment(): Segment;
  isHalted(): boolean;
  hasWork(): boolean;
  /** When it may next have work without any event, by the monotonic clock. */
  dueAfter(nowMs: number): number;
  /** The payload of this trustee's next block. */
  propose(): string;
  /** A payload of only votes and a charter, for when that of `propose` has proved invalid. */
  proposePlain(): string;
  isValid(block: Block): boolean;
  /** Called once for each final block, in order, after it is stored. */
  execute(block: Block): void;
  /** Awaited after each `execute`, before anything else happens. */
  afterBlock(): Promise<void>;
  /** Too many of the last blocks have changed nothing. */
  isIdling(): boolean;
  /** A peer has pruned the next block. */
  onPruned(): void;
  /** This trustee has begun to sign, or to rejoin. Called before the step's effects. */
  onStanding(before: Replica, after: Replica): void;
}

export interface DriverDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signer: VoteSigner;
  readonly verify: Verify;
  readonly store: LocalLog;
  readonly network: PeerNetwork;
  readonly yieldTurn: () => Promise<void>;
}

const FAULTS = {
  equivocation: "a trustee has signed twice in a round of the log",
  withholding: "a trustee withholds blocks or is slow with them, and is passed over",
};

/**
 * Runs the pure `step` against disk and network. The model assumes of it that:
 *
 * 1. It handles one event at a time. The caller awaits `handle`.
 * 2. It carries effects out in order, and none before the `persist` in front of it is durable.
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

  /** The application may have new work. */
  requestTick(): void {
    this.#tickDueMs = 0;
  }

  /** Rejects when the disk fails. @returns the work that the event has caused, in ms */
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
      // A long catch-up must not starve the node's watch or its API.
      await yieldTurn();
      event = { kind: "executed", committee: store.tally.committee };
    }
  }

  #step(event: Event, application: Application): readonly Effect[] {
    const aligned = application.align(this.#replica);
    if (aligned !== this.#replica) {
      this.#replica = aligned;
      // The tally's committee may not be the one that opens the new segment.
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
      sign: (text) => toBase64(signer.sign(utf8(text))),
      verify: (peer, text, signature) => this.#verify(signers, peer, text, signature),
      // A process that stands still keeps its connections for a while.
      isConnected: (peer) => network.isConnected(peer) && store.isOnline(peer),
      hasWork: () => application.hasWork(),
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

  /** @returns the work that counts against the packet's sender, in ms */
  #carryOut(effect: Exclude<Effect, { kind: "persist" }>, application: Application): number {
    const { logger, clock, store, network } = this.#deps;
    switch (effect.kind) {
      case "send":
        network.sendPacket(effect.to, JSON.stringify(effect.packet));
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
        // Blocks of a dropped branch count as pruned, so the peer asks another trustee.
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
