import {
  type ChainTrouble,
  chainTroubleOf,
  playChainTrouble,
} from "../../../kit/chain-troubles.ts";
import { until } from "./bad-day.ts";
import { calmPlan, type Plan } from "./plan.ts";
import { unsettled } from "./settled.ts";
import { SENDER_ADDRESS, type World } from "./world.ts";

export function chainTroublePlan(
  seed: number,
  chainTrouble: ChainTrouble = chainTroubleOf(seed),
): Plan {
  return calmPlan({ seed, trustees: 4, threshold: 3, deadlineMs: 8_000, stormMs: 0, chainTrouble });
}

export async function playTroubledChain(world: World): Promise<void> {
  const { clock, chain, witness, nodes, submitters, submissions, plan } = world;
  const sender = { chainId: chain.chainId, address: SENDER_ADDRESS };
  await until(world, () => unsettled(world));
  await playChainTrouble(plan.chainTrouble!, {
    clock,
    chain,
    random: world.stream("chain trouble"),
    clusterId: world.first.clusterId,
    trustees: nodes.map((seat) => ({
      name: seat.name,
      endpoint: seat.endpoint,
      reader: seat.feed!.reader,
      spent: seat.spent,
      running: () => seat.service && { node: seat.service, process: seat.process! },
      rewinds: () => seat.rewinds,
      crash: () => seat.retire(),
      start: () => {
        seat.isRetired = false;
        if (seat.process === null) seat.start();
      },
    })),
    otherEndpoints: submitters.map(({ endpoint }) => endpoint),
    statusOf: (txId) => witness.tally.transactions.get(txId)?.status ?? null,
    isFrozen: async () => Boolean((await submissions.senderState(sender))?.frozen),
    resumeSenders: async () => void (await submissions.unfreeze(sender, "the operator")),
    accuse: (law, text) => witness.accuse(law, text),
    isBroken: () => witness.findings.length > 0,
  });
  await until(world, () => unsettled(world));
}
