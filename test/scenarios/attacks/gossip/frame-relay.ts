import { attack } from "../../lib/attack/attack.ts";
import { spoilSignature } from "../../lib/attack/identity.ts";

const FORWARDER = "trustee-4";

export const scenario = attack({
  name: "frame-relay",
  summary: `a spoiled vote, signed on its envelope by trustee-5, reaches every node through ${FORWARDER} alone: the author is banned; the forwarder, who can't know, is not`,
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const author = await stage.key("trustee-5");
    await stage.node(FORWARDER).stop();
    const forwarder = await stage.join(FORWARDER);
    const spoiled = spoilSignature(stage.frame(author, { txId: target, value: "7" }));
    await stage.strike(forwarder, [stage.envelop(author, spoiled)]);
    await stage.caught({ key: author }, "INVALID_SIGNATURE");
    await forwarder.peer.close();
    await stage.node(FORWARDER).start();
    await stage.vote(target);
    await stage.reached(target);
    await stage.round();
  },
});
