import { attack } from "../../lib/attack/attack.ts";
import { spoilSignature } from "../../lib/attack/identity.ts";

export const scenario = attack({
  name: "bad-signature-after-decision",
  summary:
    "a trustee publishes a spoiled vote on a transaction that is submitted already: banned with proof all the same; the submitted value stands",
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.vote(target);
    await stage.reached(target, "claimed");
    const spoiled = spoilSignature(stage.frame(evil.key, { txId: target, value: "7" }));
    await stage.strike(evil, [stage.envelop(evil.key, spoiled)]);
    await stage.caught(evil, "INVALID_SIGNATURE");
    await stage.round();
  },
});
