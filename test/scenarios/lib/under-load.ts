import type { Stage } from "./attack/stage.ts";
import { onStage } from "./on-stage.ts";
import type { Scenario, ScenarioContext, ScenarioOutcome } from "./scenario.ts";
import type { SceneOptions } from "./scene.ts";

/** Settings of every scenario that has load on all the time: transactions a second, and what their values come from. */
export const LOAD = { rate: 5, seed: 1 } as const;
/** A machine that is busy must not make those silent who are only slow. */
const DEADLINE = { deadlineMs: 60_000 } as const;
/** Nor must the absence of those that do not vote at all be judged during the scenario. */
export const LONG_DEADLINE = { deadlineMs: 300_000 } as const;

export interface UnderLoad extends SceneOptions {
  /** Default 3, and 1 in a short run. */
  readonly etcdMembers?: 1 | 3;
}

/** Has something done to a cluster of five nodes and two submitters, with load on it all the time. */
export async function underLoad(
  context: ScenarioContext,
  { etcdMembers = context.short ? 1 : 3, ...options }: UnderLoad,
  act: (stage: Stage) => Promise<void>,
): Promise<ScenarioOutcome> {
  await context.servers({ etcdMembers });
  const load = { ...LOAD, ...context.settings };
  return await onStage(context, { submitters: 2, protocol: DEADLINE, ...load, ...options }, act);
}

interface Chaos extends UnderLoad, Pick<Scenario, "name" | "summary" | "needs"> {
  readonly short?: boolean;
  readonly act: (stage: Stage) => Promise<void>;
}

/** A scenario that needs nothing before its cluster starts. */
export function chaos({ name, summary, short = false, needs, act, ...options }: Chaos): Scenario {
  const play = (context: ScenarioContext) => underLoad(context, options, act);
  return { name, summary, short, ...(needs && { needs }), settings: LOAD, play };
}
