import { attack } from "../../lib/attack/attack.ts";

const ROUNDS = 4;
const DOWN = "trustee-4";

export const scenario = attack({
  name: "mass-silence",
  summary:
    "more trustees than N−t are silent at once, four times in a row: an outage, not a crime; the transactions end for want of votes, nobody is banned or blamed",
  protocol: { deadlineMs: 1_200 },
  act: async (stage) => {
    await stage.node(DOWN).stop();
    for (let i = 0; i < ROUNDS; i++) {
      const txId = `${stage.target}-${i}`;
      stage.mustAbort.add(txId);
      await stage.vote(txId);
      await stage.reached(txId, "aborted");
    }
    const accusations = await stage.under("violations/");
    stage.expect(accusations.size === 0, "silence was recorded against somebody in an outage");
    await stage.node(DOWN).start();
    await stage.round();
  },
});
