import { join } from "node:path";
import type { Scenario } from "../lib/scenario.ts";
import { checkTrace } from "../lib/trace-check.ts";
import { FaultMatrix } from "../lib/submitter/fault-matrix.ts";
import { findMutant } from "../lib/submitter/mutants.ts";
import { openStormGround } from "../lib/submitter/storm.ts";

const STORM = {
  txs: 60,
  stormMsMin: 25_000,
  stormMsMax: 25_000,
  stillMsMax: 45_000,
  newHits: 0,
} as const;
const SEEDS_MAX = 20;

/** A submitter with a mistake, which the drill must catch: the scenario is ok when something is wrong. */
function mutantScenario(
  name: string,
  { short = false, refusedAs }: { readonly short?: boolean; readonly refusedAs?: RegExp } = {},
): Scenario {
  const mutant = findMutant(name);
  return {
    name,
    summary: `a submitter that ${mutant.wrong} must be caught`,
    short,
    minutesMax: 40,
    play: async (context) => {
      const ground = await openStormGround(context, 1);
      for (let seed = 1; seed <= SEEDS_MAX; seed++) {
        const { problems } = await ground.play(seed, { ...STORM, mutant }, new FaultMatrix());
        if (problems.length === 0) continue;
        const refused = checkTrace(join(context.directory, "mutant-steps")).problems;
        const seen = refusedAs === undefined || refused.some((text) => refusedAs.test(text));
        return {
          problems: seen ? [] : ["the model does not refuse what it did"],
          detail: { seeds: seed, caughtBy: problems, refused: refused.length },
        };
      }
      return { problems: [`it was not caught in ${SEEDS_MAX} seeds`], detail: {} };
    },
  };
}

export const scenarios: readonly Scenario[] = [
  mutantScenario("bump-sent-before-stored"),
  mutantScenario("delete-old-attempt"),
  mutantScenario("nonce-from-rpc"),
  mutantScenario("requeue-at-latest"),
  mutantScenario("send-before-commit", {
    short: true,
    refusedAs: /only (stored bytes|bytes that are known to be committed) are sent/,
  }),
];
