import { attack } from "../../lib/attack/attack.ts";
import { beginNextEpoch } from "../../lib/attack/next-epoch.ts";

export const scenario = attack({
  name: "double-vote-two-epochs",
  summary:
    "a trustee votes, a new epoch begins, and it signs another value for the same transaction under that one: banned, with both trustee sets in the proof",
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    await evil.peer.publish([stage.message(evil.key, "7")]);
    await stage.recorded(target, evil.key.name);
    await stage.vote(target, stage.honest.slice(0, 2));
    stage.mustAbort.add(target);
    await beginNextEpoch(stage);
    await stage.strike(evil, [stage.message(evil.key, "8")]);
    await stage.caught(evil, "DOUBLE_VOTING");
    await stage.round();
  },
});
