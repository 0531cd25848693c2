import { attack } from "../../lib/attack/attack.ts";
import { strangerIdentity } from "../../lib/attack/identity.ts";

const RELAY = "trustee-4";

export const scenario = attack({
  name: "banned-return-relay",
  summary: `${RELAY} brings the messages of a banned trustee and of an outsider: they are dropped unread, and nobody else is banned`,
  act: async (stage) => {
    const { key } = await stage.getBanned();
    await stage.node(RELAY).stop();
    const { peer } = await stage.join(RELAY);
    await peer.publish([key, strangerIdentity("outsider")].map((one) => stage.message(one, "9")));
    await stage.turnedAway(stage.honest.length, "author_banned");
    await stage.turnedAway(stage.honest.length, "unknown_author");
    await stage.nothingRecorded(stage.target, "a message of a peer without a say");
    await peer.close();
    await stage.node(RELAY).start();
    await stage.round();
  },
});
