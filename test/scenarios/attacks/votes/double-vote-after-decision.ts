import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "double-vote-after-decision",
  summary:
    "a trustee votes with the others and signs another value once that is submitted: banned with proof; the submitted value stands",
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await evil.peer.publish([stage.message(evil.key, "7")]);
    await stage.vote(target);
    await stage.reached(target, "claimed");
    await stage.strike(evil, [stage.message(evil.key, "8")]);
    await stage.caught(evil, "DOUBLE_VOTING");
    await stage.round();
  },
});
