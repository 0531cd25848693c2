import { attack } from "../../lib/attack/attack.ts";

const ELSEWHERE = ["/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.2/tcp/0", "/ip4/127.0.0.3/tcp/0"];

export const scenario = attack({
  name: "banned-return-address",
  summary:
    "a banned trustee comes back with other addresses and ports, several times at once: its key is what is banned, not its address",
  act: async (stage) => {
    const { key } = await stage.getBanned();
    for (const [i, listen] of ELSEWHERE.entries()) {
      const peer = await stage.open(`moved-${i}`, key, { listen: [listen] });
      await stage.notLetIn(peer, `from ${listen}`);
      await stage.voteIsNotTaken({ key, peer });
    }
    await stage.round();
  },
});
