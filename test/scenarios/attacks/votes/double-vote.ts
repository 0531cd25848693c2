import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "double-vote",
  summary:
    "a trustee votes, waits until that is recorded, and then signs another value: both signatures are stored as proof, the trustee is banned, the transaction aborted",
  short: true,
  act: async (stage) => {
    const { target, honest } = stage;
    await stage.round();
    const evil = await stage.join();
    await stage.vote(target, honest.slice(0, 2));
    stage.mustAbort.add(target);
    await evil.peer.publish([stage.message(evil.key, "7")]);
    await stage.recorded(target, evil.key.name);
    await stage.strike(evil, [stage.message(evil.key, "8")]);
    await stage.caught(evil, "DOUBLE_VOTING");
    // The others still vote; it is recorded and changes nothing.
    await stage.vote(target, honest.slice(2));
    await stage.round();
  },
});
