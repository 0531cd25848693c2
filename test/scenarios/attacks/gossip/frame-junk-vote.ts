import { attack } from "../../lib/attack/attack.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "frame-junk-vote",
  summary: `a trustee publishes a vote that names ${VICTIM} and bears a signature of its own: whoever published it is banned; whom it names is not`,
  short: true,
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    const junk = stage.frame(evil.key, { txId: target, value: "9", nodeId: VICTIM });
    await stage.strike(evil, [stage.envelop(evil.key, junk)]);
    await stage.caught(evil, "INVALID_SIGNATURE");
    // The victim's own vote on that very transaction is as good as any.
    await stage.vote(target);
    await stage.reached(target);
    await stage.round();
  },
});
