import { holdersOf, type NodeId, type Question, type QuestionName } from "@quorate/core";
import type { Seat } from "./seat.ts";
import type { World } from "./world.ts";

/**
 * Remembers each hold that an honest node has stored, apart from that node. So a hold that a restart,
 * an absence or a new attempt wrongly ends is still known here.
 */
export class Holds {
  readonly #world: World;
  readonly #held = new Map<Seat, Map<QuestionName, Set<NodeId>>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Call when the question is durable. */
  onSynced(seat: Seat, question: Question): void {
    const known = this.#of(seat).get(question.name) ?? [];
    const holders = [...known, ...holdersOf(question)];
    if (holders.length > 0) this.#of(seat).set(question.name, new Set(holders));
  }

  /** Call before a confirmation or a correction. A hold that remains is noted again with the question. */
  lift(seat: Seat, name: QuestionName): void {
    seat.unsynced.delete(name);
    this.#of(seat).delete(name);
  }

  forget(seat: Seat): void {
    this.#held.delete(seat);
  }

  /** An honest trustee that holds the question at this node, and has never had the node's value. */
  holderOf(seat: Seat, name: QuestionName, value: bigint): Seat | undefined {
    const holders = this.#of(seat).get(name);
    return this.#world.members.find(({ identity, isHonest, backend }) => {
      const history: ReadonlySet<bigint | null> = backend.history.get(name) ?? new Set();
      return holders?.has(identity.nodeId) && isHonest && !history.has(value) && !history.has(null);
    });
  }

  #of(seat: Seat): Map<QuestionName, Set<NodeId>> {
    return this.#held.getOrInsertComputed(seat, () => new Map());
  }
}
