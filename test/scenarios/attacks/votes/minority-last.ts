import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "minority-last",
  summary:
    "a trustee votes against a threshold that has been reached, inside the settle window: banned, the transaction aborted before it is submitted",
  // Long enough to dissent in, on a busy machine too.
  protocol: { settleMs: 5_000 },
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    await stage.vote(target);
    await stage.reached(target);
    stage.mustAbort.add(target);
    await stage.strike(evil, [stage.message(evil.key, "9")]);
    await stage.caught(evil, "MINORITY_VOTE");
    await stage.round();
  },
});
