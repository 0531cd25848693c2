import type { SeededRandom } from "@quorate/testkit";
import { FAULT_POINTS } from "../../../kit/hooks/faults/faulty-ports.ts";

/** No run of a submitter that does its duty passes these: a person's decision, or an abort against a claim, would be needed. */
const NOT_PROVOKED = [
  "pg.quarantine",
  "pg.uncertify",
  "pg.abort",
  "pg.mark-already-recorded",
  "pg.freeze",
];
export const PROVOKED_POINTS: readonly string[] = FAULT_POINTS.filter(
  (point) => !NOT_PROVOKED.some((name) => point.startsWith(`${name}.`)),
);
/** A handful, around the writes and calls on which exactly-once hangs. */
export const SHORT_POINTS: readonly string[] = [
  "etcd.claim.after",
  "pg.enqueue.after",
  "pg.assign.before",
  "pg.assign.after",
  "chain.send.after",
  "pg.mark-finalized.before",
  "etcd.confirm.after",
];

export const MODES = ["kill", "stop", "lose"] as const;
export type Mode = (typeof MODES)[number];

export interface Combination {
  readonly point: string;
  readonly mode: Mode;
}

/** Reached only when something else happens first, so it is armed in every process until it was met. */
const RARE = ["pg.add-attempt", "pg.mark-reorged", "pg.reserve", "chain.transfer-gas"];
const isRare = ({ point }: Combination): boolean =>
  RARE.some((name) => point.startsWith(`${name}.`));

/** Reached only by a leader that lives on until something is in a block, and final. */
const LATE = [
  "pg.mark-included",
  "pg.mark-finalized",
  "pg.unconfirmed",
  "pg.mark-confirmed",
  "etcd.confirm",
  "chain.block",
  "chain.receipt",
];
const isLate = ({ point }: Combination): boolean =>
  LATE.some((name) => point.startsWith(`${name}.`));

/** What one process is armed with, and whether it should be left alive until late. */
export interface Dealt {
  /** The value of CHAOS_FAULT_POINT. */
  readonly faults: string;
  readonly late: boolean;
}

/** Combinations of a crash kind that one process is armed with; the first that is passed ends it. */
const CRASHES_ARMED = 6;
/** A loss does not end a process, so it carries more of them. */
const LOSSES_ARMED = 10;
const PASSAGE_MAX = 4;

/** Which fault was met how often, and which to try next. */
export class FaultMatrix {
  readonly #hits = new Map<string, number>();
  readonly #all: readonly Combination[];

  constructor(points = PROVOKED_POINTS, modes: readonly Mode[] = MODES) {
    this.#all = points.flatMap((point) => modes.map((mode) => ({ point, mode })));
    for (const one of this.#all) this.#hits.set(keyOf(one), 0);
  }

  get total(): number {
    return this.#all.length;
  }

  get missing(): readonly Combination[] {
    return this.#all.filter((one) => (this.#hits.get(keyOf(one)) ?? 0) === 0);
  }

  note(one: Combination): void {
    const before = this.#hits.get(keyOf(one));
    if (before !== undefined) this.#hits.set(keyOf(one), before + 1);
  }

  hits(): readonly (Combination & { readonly hits: number })[] {
    return this.#all.map((one) => ({ ...one, hits: this.#hits.get(keyOf(one)) ?? 0 }));
  }

  /** For one process: of what was not met yet, else of everything. Every second one lives until late, while that is missing. */
  deal(random: SeededRandom): Dealt {
    const missing = this.missing;
    const late = missing.some((one) => isLate(one) && one.mode !== "lose") && random.below(2) === 0;
    const all = this.#all.filter((one) => !isRare(one));
    const of = (wanted: (one: Combination) => boolean, count: number): readonly Combination[] => {
      const open = missing.filter((one) => !isRare(one) && wanted(one));
      const some = open.length > 0 ? open : all.filter(wanted);
      return random.shuffled(some).slice(0, count);
    };
    const rare = random.shuffled(missing.filter(isRare));
    // When nothing else is missing, no other fault may end a process before it gets there.
    const isLast = rare.length > 0 && rare.length === missing.length;
    const drawn = [
      ...of((one) => one.mode !== "lose" && (!late || isLate(one)), isLast ? 0 : CRASHES_ARMED),
      ...of((one) => one.mode === "lose", LOSSES_ARMED),
      ...rare,
    ];
    // Two ends at one place would hide one another; a loss beside an end comes first.
    const ends = new Set<string>();
    const faults = drawn
      .filter(({ point, mode }) => {
        if (mode === "lose") return true;
        if (ends.has(point)) return false;
        ends.add(point);
        return true;
      })
      .map((one) => {
        // The first passage is met soonest; others are for when every fault was met.
        const passage = missing.length > 0 ? 1 : 1 + random.below(PASSAGE_MAX);
        return `${one.point}=${one.mode}@${passage}`;
      });
    return { faults: faults.join(","), late: late || isLast };
  }
}

const keyOf = ({ point, mode }: Combination): string => `${point}=${mode}`;
