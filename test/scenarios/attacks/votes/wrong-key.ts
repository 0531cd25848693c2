import { attack } from "../../lib/attack/attack.ts";
import { strangerIdentity } from "../../lib/attack/identity.ts";

export const scenario = attack({
  name: "wrong-key",
  summary:
    "a trustee publishes its vote signed with a key that is not in the trustee set: the key comes from the set, never from the message; a bad signature, and its publisher is banned",
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    const nodeId = evil.key.name;
    const data = stage.frame(strangerIdentity("foreign"), { txId: target, value: "9", nodeId });
    await stage.strike(evil, [stage.envelop(evil.key, data)]);
    await stage.caught(evil, "INVALID_SIGNATURE");
    await stage.vote(target);
    await stage.reached(target);
    await stage.round();
  },
});
