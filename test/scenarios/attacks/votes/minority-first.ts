import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "minority-first",
  summary:
    "a trustee votes against all others, before any of them: found when the others reach the threshold; banned, the transaction aborted",
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    await evil.peer.publish([stage.message(evil.key, "9")]);
    await stage.recorded(target, evil.key.name);
    // The crime is complete only once there is a majority to dissent from.
    stage.struck();
    stage.mustAbort.add(target);
    await stage.vote(target);
    await stage.caught(evil, "MINORITY_VOTE");
    await stage.round();
  },
});
