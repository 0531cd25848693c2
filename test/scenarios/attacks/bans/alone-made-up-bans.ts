import { makeCharter, parseEpoch, unwrap } from "@quorate/core";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-made-up-bans",
  summary:
    "a trustee writes bans and violations of the others into etcd: with forged votes, under a charter that nobody knows, with a proof against itself, unreadable; and a record that excludes them: all their votes count",
  without: [
    {
      rule: "a ban or violation counts only if its evidence verifies",
      module: "engine/src/byzantine/verify-violation.ts",
      text: "return found.ok && found.value.peerId === peerId && found.value.txId === txId;",
      instead: "return true;",
    },
  ],
  act: async (stage, intruder) => {
    // By this name it must be paid.
    const txId = "honest-framed";
    const { set } = stage.cluster;
    const unknown = unwrap(makeCharter({ ...set, epoch: unwrap(parseEpoch(9)) }));
    await stage.vote(txId, stage.honest.slice(0, 1));
    for (const [victim, named, charter] of [
      ["trustee-1", "trustee-1", set],
      ["trustee-2", "trustee-2", unknown],
      ["trustee-3", intruder.own.nodeId, set],
    ] as const) {
      const [first, second] = [8n, 9n].map((value) =>
        intruder.votes(txId, value, charter).find(({ vote }) => vote.nodeId === named),
      );
      if (first === undefined || second === undefined) throw new Error(`${named} is no trustee`);
      await intruder.accuse(stage.node(victim), first, second);
    }
    const { keys } = intruder;
    await keys.put(`banned/${stage.node("trustee-4").peerId}`).value("{not json");
    const record: object = JSON.parse((await keys.get(`transactions/${txId}`).string()) ?? "{}");
    const excluded = stage.honest.map(({ nodeId }) => nodeId);
    await keys.put(`transactions/${txId}`).value(JSON.stringify({ ...record, excluded }));
    for (const node of stage.honest.slice(1)) await stage.vote(txId, [node]);
    await stage.reached(txId);
  },
});
