import { attack } from "../../lib/attack/attack.ts";

const TIMES = 5;

export const scenario = attack({
  name: "replay-same-cluster",
  summary:
    "a trustee sends overheard messages again, as they were and under new sequence numbers: known by message and by content, counted once, held against nobody",
  refusedBy: ["duplicate", "gossip duplicate"],
  act: async (stage) => {
    const evil = await stage.join();
    const { target } = stage;
    await evil.peer.publish([stage.message(evil.key, "7")]);
    await stage.recorded(target, evil.key.name);
    await stage.round();
    const overheard = await stage.overheard(evil);
    const own = stage.frame(evil.key, { txId: target, value: "7" });
    for (let i = 0; i < TIMES; i++)
      await stage.strike(evil, [...overheard.slice(-10), stage.envelop(evil.key, own)]);
    await stage.turnedAway(1, "duplicate", "gossip duplicate");
    await stage.vote(target);
    await stage.reached(target);
    await stage.allJudged(evil);
    await stage.round();
  },
});
