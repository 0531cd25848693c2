import { attack } from "../../lib/attack/attack.ts";
import { spoilSignature } from "../../lib/attack/identity.ts";

export const scenario = attack({
  name: "bad-signature",
  summary:
    "a trustee publishes its own vote with one bit of the vote's signature turned over: banned by the envelope it signed; the vote is dropped and the transaction goes on",
  short: true,
  act: async (stage) => {
    const { target, honest } = stage;
    await stage.round();
    const evil = await stage.join();
    await stage.vote(target, honest.slice(0, 2));
    const spoiled = spoilSignature(stage.frame(evil.key, { txId: target, value: "7" }));
    await stage.strike(evil, [stage.envelop(evil.key, spoiled)]);
    await stage.caught(evil, "INVALID_SIGNATURE");
    await stage.vote(target, honest.slice(2));
    await stage.round();
    const votes = await stage.under(`votes/${target}/`);
    stage.expect(!votes.has(evil.key.name), "a vote with a bad signature was recorded");
  },
});
