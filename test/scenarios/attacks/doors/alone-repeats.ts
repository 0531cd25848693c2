import { LIMITS } from "@quorate/core";
import { alone } from "../../lib/attack/alone.ts";
import { metricOf } from "../../lib/cluster/metrics.ts";

const FRAMES = 30;

export const scenario = alone({
  name: "alone-repeats",
  summary:
    "a trustee signs a full frame of its recorded votes again and again, each time with a new time: each frame is dropped as a duplicate",
  without: [
    {
      rule: "a vote that repeats id, voter and value is a duplicate before any hashing",
      module: "engine/src/voting/admission.ts",
      text: "votes.filter((vote) => !this.#isRepeated(vote))",
      instead: "votes",
    },
  ],
  act: async (stage) => {
    const evil = await stage.join();
    const ids = Array.from({ length: LIMITS.votesPerFrameMax }, (_, i) => `old-${i}`);
    const publish = async (frames: number): Promise<number> => {
      for (let i = 0; i < frames; i++) {
        const frame = stage.frame(evil.key, ...ids.map((txId) => ({ txId, value: "7" })));
        await stage.strike(evil, [stage.envelop(evil.key, frame)]);
      }
      await stage.allJudged(evil);
      return await metricOf(stage.honest, "votes_received_total", { source: "gossip" });
    };
    const before = await publish(1);
    const verified = (await publish(FRAMES)) - before;
    stage.figures["votes verified meanwhile"] = verified;
    if (verified >= ids.length) stage.harms.push(`the nodes verified ${verified} votes again`);
    else await stage.turnedAway(FRAMES, "duplicate");
  },
});
