import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "minority-after-decision",
  summary:
    "a trustee votes against a value that is submitted already: banned; the submitted value stands, for it can't be recalled",
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.vote(target);
    await stage.reached(target, "claimed");
    await stage.strike(evil, [stage.message(evil.key, "9")]);
    await stage.caught(evil, "MINORITY_VOTE");
    await stage.round();
  },
});
