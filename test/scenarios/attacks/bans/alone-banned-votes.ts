import { decide, emptySnapshot } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { alone, isPaid } from "../../lib/attack/alone.ts";
import { agreeing } from "../../lib/cluster/trustees.ts";

export const scenario = alone({
  name: "alone-banned-votes",
  summary:
    "a banned trustee writes its own dissent, and a double vote with its violation, into etcd on later ids: they are paid",
  without: [
    {
      rule: "a banned trustee is not heard on ids that came after its ban",
      module: "engine/src/byzantine/muted.ts",
      text: "muted.set(name, ban.grade);",
      instead: "{}",
    },
  ],
  act: async (stage, intruder) => {
    const { store, own } = intruder;
    const context = agreeing({ set: stage.cluster.set, verify: () => true });
    /** Two values come with their violation, and without its ban. */
    const open = async (txId: string, ...values: bigint[]): Promise<void> => {
      const signed = values
        .flatMap((value) => intruder.votes(txId, value))
        .filter(({ vote }) => vote.nodeId === own.nodeId);
      const [first, all] = [signed.slice(0, 1), signed].map((votes) => {
        const input = { votes, nowMs: Date.now(), deadlinePassed: false };
        return decide(emptySnapshot(txIdOf(txId)), input, context).writes;
      });
      if (!first || !all) throw new Error("a vote opens an id");
      const writes = { ...first, violations: all.violations };
      const commit = { version: 0n, writes, bansSeen: await store.revision() };
      const [outcome] = await store.commit([commit], (await store.readConfig()).epochVersion);
      if (outcome?.kind !== "committed") throw new Error(`${txId} can't be written`);
    };
    const evil = await stage.join();
    stage.mustAbort.add(stage.target);
    stage.struck();
    await open(stage.target, 8n, 9n);
    await stage.caught(evil, "DOUBLE_VOTING");
    await open("later-dissent", 8n);
    await open("later-double", 8n, 9n);
    for (const txId of [stage.target, "later-dissent", "later-double"]) await stage.vote(txId);
    await stage.comes(() => isPaid(stage, "later-"), "the later ids in the contract", {
      timeoutMs: 20_000,
    });
  },
});
