import { txIdOf } from "@quorate/testkit";
import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-old-vote",
  summary:
    "a trustee votes on an id that comes to nothing, and etcd forgets it; the id is used again, and the trustee is accused by what it has signed: it never signed another value, so it is not banned",
  without: [
    {
      rule: "a node remembers by itself what it has signed",
      module: "engine/src/voting/vote-publisher.ts",
      text: "(earlier ?? recorded)?.value",
      instead: "recorded?.value",
    },
  ],
  act: async (stage, intruder) => {
    const { target, honest, load } = stage;
    const evil = await stage.join();
    const [victim] = honest;
    if (victim === undefined) throw new Error("there are honest trustees");
    const signed = async () =>
      (await intruder.store.read(txIdOf(target))).snapshot.votes.get(victim.nodeId);
    await stage.vote(target, [victim], "100");
    const old = await signed();
    if (old === undefined) throw new Error(`${victim.name} has not voted`);
    await intruder.erase(target);
    const names = honest.map(({ name }) => name);
    load.offer(target, names, "7");
    await stage.rest(2_000);
    await intruder.accuse(victim, old, (await signed()) ?? old);
    await evil.peer.publish([stage.message(evil.key, "100")]);
    await stage.rest(3_000);
    const refused = load.refused.filter(
      ({ txId, node }) => txId === target && node === victim.name,
    );
    stage.figures["refused to its client"] = refused.map(({ code }) => code);
    stage.expect(refused.length > 0, `${victim.name} signed a second value`);
  },
});
