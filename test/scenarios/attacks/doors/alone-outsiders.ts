import { alone } from "../../lib/attack/alone.ts";
import { strangerIdentity } from "../../lib/attack/identity.ts";
import { BACKPRESSURE, besiege } from "../../lib/attack/siege.ts";

export const scenario = alone({
  name: "alone-outsiders",
  summary:
    "sixteen outsiders without a key dial one node again and again, to flood it with message ids: none gets in, and the node votes in time and within its memory",
  short: true,
  without: [
    {
      rule: "only trustees connect",
      module: "network-libp2p/src/libp2p-gossip.ts",
      text: "return this.#authors.has(peer) && ",
      instead: "return ",
    },
    BACKPRESSURE,
  ],
  act: async (stage) => {
    const outsiders = Array.from({ length: 16 }, (_, i) => strangerIdentity(`outsider-${i}`));
    const { admitted, refused } = await besiege(stage, outsiders, { seconds: 12 });
    stage.expect(admitted === 0, `outsiders were let in ${admitted} times`);
    stage.expect(refused >= outsiders.length, `outsiders were refused only ${refused} times`);
  },
});
