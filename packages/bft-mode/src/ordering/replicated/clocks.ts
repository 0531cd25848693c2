import { fieldsOf, wholeNumber } from "@quorate/core";

/**
 * The three timers of an id: its settle window, its deadline, and the day after which its votes are
 * archived.
 */
export const CLOCKS = ["settle", "deadline", "day"] as const;
export type Clock = (typeof CLOCKS)[number];

/** The timers whose end can decide an outcome, and so must not overtake a vote. */
export const DECIDING_CLOCKS = ["settle", "deadline"] as const;
export type DecidingClock = (typeof DECIDING_CLOCKS)[number];

/**
 * A block height for each kind of timer. All timers that started up to that height have ended on a
 * trustee's monotonic clock.
 */
export type Marks = Readonly<Record<Clock, number>>;
export const NO_MARKS: Marks = { settle: 0, deadline: 0, day: 0 };

export const readMarks = fieldsOf<Marks>({
  settle: wholeNumber,
  deadline: wholeNumber,
  day: wholeNumber,
});

/** The higher mark for each kind of timer. */
export function laterMarks(one: Marks, other: Marks): Marks {
  return {
    settle: Math.max(one.settle, other.settle),
    deadline: Math.max(one.deadline, other.deadline),
    day: Math.max(one.day, other.day),
  };
}
