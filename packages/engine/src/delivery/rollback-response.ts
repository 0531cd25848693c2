import type { TxId } from "@quorate/core";
import type { OpenOutcomes, SenderLease, SenderStore } from "@quorate/core/ports";
import { Job, type Running } from "@quorate/core/runtime";
import type { Options, Uses } from "../shared/uses.ts";

/** What a node's follower of the contract's records knows about rollbacks. Nothing reads the chain. */
export interface Rollbacks {
  /** When the follower last found that the chain had lost a final block. Null if it never has. */
  lastAtMs(): number | null;
  /** False until the follower has compared its final block with the chain, and while it doubts it. */
  isSure(): boolean;
  /** Results that were final, and that the contract no longer holds. */
  lost(): readonly TxId[];
}

export interface RollbackResponseDependencies extends Uses<"clock" | "problems"> {
  readonly rollbacks: Rollbacks;
  readonly outcomes: Pick<OpenOutcomes, "setLost">;
  readonly submissions: Pick<SenderStore, "senderState">;
  /** Must freeze the sender. */
  readonly onRollback: () => void;
  /** Called when lost results are offered for delivery. */
  readonly onOffered: () => void;
}

const EVERY_MS = 1_000;

/**
 * Freezes a node's sender after each new rollback, and offers the lost results for delivery while
 * the sender is not frozen, which is after its reset.
 *
 * The sender's file accepts an id only once. So endpoints that lie about a loss make the node pay
 * for it at most once for each reset.
 */
export class RollbackResponse implements Running {
  readonly #lease: SenderLease;
  readonly #deps: RollbackResponseDependencies;
  /**
   * - `reset`: the sender's file is new. A rollback that the follower finds at its start happened
   *   before the reset, and must not undo it.
   * - `following`: each rollback after the one at `knownAtMs` freezes the sender.
   * - `frozen`: nothing more is offered in this run, because a reset needs a restart.
   */
  #state:
    | { readonly kind: "reset" | "frozen" }
    | { readonly kind: "following"; readonly knownAtMs: number | null };
  #isOffering = false;

  /** @param knownAtMs the time of the last rollback that the node knew at its start */
  constructor(
    lease: SenderLease,
    knownAtMs: number | null,
    dependencies: RollbackResponseDependencies,
  ) {
    this.#lease = lease;
    this.#deps = dependencies;
    this.#state = lease.leaderEpoch === 1n ? { kind: "reset" } : { kind: "following", knownAtMs };
  }

  run(options: Options): Promise<void> {
    const everyMs = (): number | null => (this.#state.kind === "frozen" ? null : EVERY_MS);
    const work = (call: Options): Promise<void> => this.#respond(call);
    return new Job({ name: "offering lost results", everyMs, work }, this.#deps).run(options);
  }

  async #respond(options: Options): Promise<void> {
    const { rollbacks, submissions, onRollback } = this.#deps;
    if (this.#state.kind === "reset" && rollbacks.isSure())
      this.#state = { kind: "following", knownAtMs: rollbacks.lastAtMs() };
    if (this.#state.kind !== "following") return;
    if (rollbacks.lastAtMs() !== this.#state.knownAtMs) {
      this.#state = { kind: "frozen" };
      onRollback();
      return this.#offer([]);
    }
    const lost = rollbacks.lost();
    const sender = lost.length === 0 ? null : await submissions.senderState(this.#lease, options);
    this.#offer(sender?.frozen === null ? lost : []);
  }

  #offer(txIds: readonly TxId[]): void {
    const { outcomes, onOffered } = this.#deps;
    if (txIds.length === 0 && !this.#isOffering) return;
    this.#isOffering = txIds.length > 0;
    outcomes.setLost(txIds);
    onOffered();
  }
}
