import { txIdOf, valueOf } from "@quorate/testkit";
import type { CastOutcome } from "@quorate/engine";
import type { NodeSeat } from "./node-seat.ts";
import type { CastPlan } from "./plan.ts";
import type { World } from "./world.ts";

const LOOK_MS = 400;
const PATIENCE_MS = 5_000;

/** Refusals after which the same request may be made again. */
const PASSING: ReadonlySet<string> = new Set([
  "OVERLOADED",
  "QUEUE_FULL",
  "QUOTA",
  "STOPPED",
  "UNCHECKED",
  "JOURNAL_FAILED",
]);

export interface Client {
  readonly text: string;
  /** The last word, null while there is none. */
  outcome: string | null;
  /** How often it was refused for the moment, or its request failed. */
  setbacks: number;
}

/**
 * An operator who wants a vote cast, asks the trustee's own node, and asks again while it gets no answer, for example
 * because the node has died. Sometimes one who asks for another value later.
 */
export function startClient(world: World, seat: NodeSeat, cast: CastPlan): Client {
  const { clock, witness } = world;
  const { txId, atMs, mistake } = cast;
  const client: Client = { text: `${seat.name}'s vote on ${txId}`, outcome: null, setbacks: 0 };
  function ask(value: bigint): void {
    const { service: node, process } = seat;
    const restMs = world.clientsRestUntilMs - clock.monotonicMs();
    if (restMs > 0) return void clock.schedule(restMs, () => ask(value));
    if (seat.isRetired) return;
    if (node === null || process === null) return void clock.schedule(LOOK_MS, () => ask(value));
    let open = true;
    const again = (afterMs: number): void => {
      if (open) clock.schedule(afterMs, () => ask(value));
      open = false;
    };
    const failed = (): void => {
      client.setbacks++;
      again(1_000);
    };
    const told = ({ kind }: CastOutcome): void => {
      // Who was told nothing in time has asked again, and yet was told: the promise counts.
      witness.answered(seat.name, txId, value, kind);
      if (PASSING.has(kind)) return failed();
      if (open && value === cast.value) client.outcome = kind;
      open = false;
    };
    process.enter(() => void node.cast(txIdOf(txId), valueOf(value)).then(told, failed));
    // A dead process never answers.
    clock.schedule(PATIENCE_MS, () => again(0));
  }
  clock.schedule(atMs, () => ask(cast.value));
  if (mistake !== null) clock.schedule(atMs + mistake.afterMs, () => ask(mistake.value));
  return client;
}
