import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "banned-return-restart",
  summary:
    "a banned trustee restarts, and tries again and again at a node that is just starting: no node lets it in, for each knows the bans before it opens its port",
  act: async (stage) => {
    const { key } = await stage.getBanned();
    const peer = await stage.open("again", key);
    await stage.notLetIn(peer, "again");
    const node = stage.node("trustee-4");
    await node.stop();
    let attempts = 0;
    let letIn = 0;
    let starting = true;
    const knocking = (async () => {
      while (starting) {
        const [outcome] = await peer.connect([node.address], [stage.topic], 500);
        attempts++;
        if (outcome?.admitted === true) letIn++;
      }
    })();
    await node.start();
    starting = false;
    await knocking;
    stage.figures["attempts while starting"] = attempts;
    stage.expect(attempts > 0, "nothing was tried while the node started");
    stage.expect(letIn === 0, `a starting node let the banned trustee in ${letIn} times`);
    await stage.voteIsNotTaken({ key, peer });
    await stage.round();
  },
});
