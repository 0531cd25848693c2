import { dirname } from "node:path";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { playWatch } from "../testing/watch-model.ts";

// QUORATE_PROPERTY_RUNS=50 plays 800 seeds, from QUORATE_PROPERTY_SEED on.
const FIRST_SEED = Number(process.env.QUORATE_PROPERTY_SEED || 1);
const SEEDS = Math.ceil(16 * Number(process.env.QUORATE_PROPERTY_RUNS || 1));
const SEED_MS_MAX = 15_000;

test(
  `${SEEDS} seeds of faulty providers cause no false pause, and hide no forgery`,
  async () => {
    const directory = dirname(scratchFile("any"));
    const broken = [];
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++)
      broken.push(await playWatch(seed, directory));
    expect(broken.filter((law) => law !== null)).toEqual([]);
  },
  SEEDS * SEED_MS_MAX,
);
