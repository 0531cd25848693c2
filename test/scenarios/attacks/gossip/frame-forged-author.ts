import { peerIdBytesOf } from "@quorate/core";
import { attack } from "../../lib/attack/attack.ts";
import { spoilSignature } from "../../lib/attack/identity.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "frame-forged-author",
  summary: `a trustee publishes spoiled votes in envelopes that name ${VICTIM} as their author: the envelope's signature is not the author's, so they are dropped and nobody is to blame`,
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    const victim = await stage.key(VICTIM);
    const spoiled = spoilSignature(stage.frame(victim, { txId: target, value: "9" }));
    const own = stage.envelop(evil.key, spoiled);
    const forged = { ...own, from: peerIdBytesOf(victim.publicKey) };
    await stage.strike(evil, [forged]);
    await stage.allJudged(evil);
    await stage.vote(target);
    await stage.reached(target);
  },
});
