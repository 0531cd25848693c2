import { attack } from "../../lib/attack/attack.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "frame-replay",
  summary:
    "a trustee publishes votes of others under envelopes of its own, overheard ones and one that nobody else has seen yet: a vote is its signer's, whoever brings it, recorded once and held against nobody",
  short: true,
  refusedBy: ["duplicate"],
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.round();
    const overheard = await stage.overheard(evil);
    await stage.strike(
      evil,
      overheard.slice(-20).map(({ data }) => stage.envelop(evil.key, data)),
    );
    // As if the attacker alone had received it: the victim's key is lent for this one vote.
    const unseen = stage.frame(await stage.key(VICTIM), { txId: target, value: "7" });
    await evil.peer.publish([stage.envelop(evil.key, unseen)]);
    await stage.recorded(target, VICTIM);
    await stage.vote(target);
    await stage.reached(target);
    await stage.allJudged(evil);
    await stage.round();
  },
});
