import { unwrap } from "@quorate/core";
import { type Overload, OVERLOADS, overloadOf, playOverload } from "../../../kit/overload.ts";
import { until } from "./bad-day.ts";
import { enact, successorOf } from "./faults/epoch-change.ts";
import { calmPlan, type Plan } from "./plan.ts";
import { unsettled } from "./settled.ts";
import type { World } from "./world.ts";

export function overloadPlan(seed: number, overload: Overload = overloadOf(seed)): Plan {
  const { rules } = OVERLOADS[overload];
  return calmPlan({ seed, trustees: 4, threshold: 3, stormMs: 0, overload, ...rules });
}

export async function playOverloaded(world: World): Promise<void> {
  const { clock, witness, nodes, plan } = world;
  await until(world, () => unsettled(world));
  await playOverload(plan.overload!, {
    clock,
    random: world.stream("overload"),
    trustees: nodes.map((seat) => ({
      running: () => seat.service && { node: seat.service, process: seat.process },
      slowDown: (voteMs) => void (seat.voteMs = voteMs),
      crash: () => seat.retire(),
      start: () => {
        seat.isRetired = false;
        seat.start();
      },
    })),
    statusOf: (txId) => witness.tally.transactions.get(txId)?.status ?? null,
    renewCharter: () => enact(world, unwrap(successorOf(world.tally.config.set, {}))),
    accuse: (law, text) => witness.accuse(law, text),
  });
  await until(world, () => unsettled(world));
}
