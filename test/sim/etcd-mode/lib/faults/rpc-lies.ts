import type { BlockRef, ChainReceipt } from "@quorate/core/ports";
import type { Lie, SeededRandom } from "@quorate/testkit";
import type { World } from "../world.ts";
import type { Fault } from "./faults.ts";

type Answers = Readonly<Record<string, (truth: never, argument: never) => unknown>>;

/** What an endpoint says that is wrong on purpose, or far behind. Each lie is of one kind, drawn with the fault. */
export function lieOf(fault: Fault, { chain, weather }: World, random: SeededRandom): Lie {
  const older = (head: BlockRef | null) =>
    head === null || head.number < 3n
      ? head
      : { ...head, number: head.number - 3n, hash: `0x${"5a".repeat(32)}` };
  const mined = (truth: ChainReceipt | null, hash: ChainReceipt["hash"]): ChainReceipt => {
    const block = { blockNumber: chain.tip.number, blockHash: chain.tip.hash };
    return truth ?? { hash, status: "success", ...block, gasUsed: 50_000n, events: [] };
  };
  const more = (count: bigint) => count + BigInt(random.below(3));
  const lies: readonly Answers[] = [
    { head: older, finalizedHead: older },
    { receipt: () => null },
    { receipt: mined },
    { transactionCount: more, nonceFloor: more },
    { transactionCount: (count: bigint) => BigInt(Math.max(0, Number(count) - random.below(3))) },
    { recordOf: () => null, recordsOf: (all: readonly unknown[]) => all.map(() => null) },
    { suggestFees: () => ({ maxFeePerGasWei: 10n ** 15n, maxPriorityFeePerGasWei: 10n ** 14n }) },
  ];
  return (operation, truth, [argument]) => {
    const lie = lies[fault.salt % lies.length]![operation];
    const told = lie === undefined ? truth : lie(truth as never, argument as never);
    if (told !== truth) weather.strike("rpc-lies");
    return told;
  };
}
