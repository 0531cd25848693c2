import { copyFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { txIdOf } from "@quorate/testkit";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-lost-journal",
  summary:
    "one node starts without its vote journal and one with an older copy; a trustee then deletes their votes in etcd, and they are asked for another value: both have completed their journals, and refuse",
  without: [
    {
      rule: "the journal is completed from etcd at each start",
      module: "engine/src/voting/own-votes.ts",
      text: "if (unknown.length === 0) return;",
      instead: "return;",
    },
  ],
  act: async (stage, intruder) => {
    const { target, load } = stage;
    const victims = [stage.node("trustee-1"), stage.node("trustee-2")] as const;
    const [lost, older] = victims;
    const journalOf = ({ name }: typeof lost) =>
      join(stage.cluster.directory, name, "votes.journal");
    const votes = async () => (await intruder.store.read(txIdOf(target))).snapshot.votes;
    await older.stop();
    await copyFile(journalOf(older), `${journalOf(older)}.copy`);
    await older.start();
    await stage.vote(target, victims, "7");
    const before = await votes();
    await Promise.all(victims.map((node) => node.stop()));
    await rm(journalOf(lost));
    await copyFile(`${journalOf(older)}.copy`, journalOf(older));
    await Promise.all(victims.map((node) => node.start()));
    await intruder.erase(target);
    load.offer(target, [lost.name, older.name], "8");
    await stage.rest(3_000);
    const after = await votes();
    for (const victim of victims) {
      const [first, second] = [before.get(victim.nodeId), after.get(victim.nodeId)];
      if (first !== undefined && second !== undefined) await intruder.accuse(victim, first, second);
      stage.expect(
        load.refused.some(({ node, code }) => node === victim.name && code === "ALREADY_VOTED"),
        `${victim.name} did not refuse a second value`,
      );
    }
  },
});
