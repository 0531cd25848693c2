import { parseEpoch, statusWrites, unwrap } from "@quorate/core";
import { txIdOf } from "@quorate/testkit";
import { alone } from "../../lib/attack/alone.ts";

const IDS = ["honest-same", "honest-other", "honest-unreadable", "honest-epoch"] as const;

export const scenario = alone({
  name: "alone-taken-places",
  summary:
    "before the others vote, a trustee fills their places in etcd with forged votes for their value, for another, and with what can't be read, and names a charter that nobody knows: their votes overwrite it, and the ids are paid",
  without: [
    {
      rule: "a node compares the vote in its place with the one that it signed",
      module: "engine/src/voting/vote-pipeline.ts",
      text: "(!isAwaited || isSameVote(stored, vote))",
      instead: "true",
    },
  ],
  act: async (stage, intruder) => {
    const [same, other, unreadable, moved] = IDS;
    await intruder.pretend(intruder.votes(same, 7n).slice(0, 2), "THRESHOLD_REACHED");
    await intruder.pretend(intruder.votes(other, 9n).slice(0, 2), "THRESHOLD_REACHED");
    await intruder.keys.put(`votes/${unreadable}/trustee-1`).value("taken");
    const { store } = intruder;
    const { snapshot } = await store.read(txIdOf(same));
    const record = snapshot.record && { ...snapshot.record, epoch: unwrap(parseEpoch(2)) };
    const writes = statusWrites(txIdOf(moved), "COLLECTING", { record, decision: null });
    await store.commit([{ version: 0n, writes }], (await store.readConfig()).epochVersion);
    await stage.rest(500);
    await Promise.all(IDS.map((txId) => stage.vote(txId)));
  },
});
