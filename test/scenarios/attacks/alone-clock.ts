import { alone } from "../lib/attack/alone.ts";

const DEADLINE_MS = 4_000;
const STREAK = 3;

export const scenario = alone({
  name: "alone-clock",
  summary:
    "a trustee votes long before ids are due, so that their deadline passes between the honest votes, three times: nobody honest is banned for having been silent",
  protocol: { deadlineMs: DEADLINE_MS },
  without: [
    {
      rule: "the deadline runs anew when so many agree that one of them is honest",
      module: "engine/src/deadline-monitor.ts",
      text: "if (open === undefined || isCalled)",
      instead: "if (open === undefined)",
    },
  ],
  act: async (stage) => {
    const evil = await stage.join();
    const [last, ...others] = stage.honest;
    if (last === undefined) throw new Error("there are honest trustees");
    for (let i = 0; i < STREAK; i++) {
      const txId = `${stage.target}-${i}`;
      await evil.peer.publish([stage.message(evil.key, "7", txId)]);
      await stage.recorded(txId, evil.key.name);
      await stage.rest(DEADLINE_MS - 1_000);
      await stage.vote(txId, others);
      await stage.rest(2_500);
      await stage.vote(txId, [last]);
    }
  },
});
