import type { Clock } from "@quorate/core/ports";
import { createIdlePace, type IdlePace } from "@quorate/core/runtime";

/** Each third seed. The kinds of runs repeat after twenty seeds, so each kind gets its share. */
export const isIdlingSeed = (seed: number): boolean => seed % 3 === 0;

/** A process's idle pace, with the default intervals. */
export const defaultIdlePace = (clock: Clock): IdlePace =>
  createIdlePace({ pollMs: 1_000, idlePollMs: 50_000 }, clock);
