import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "double-vote-both-orders",
  summary:
    "a trustee signs two values; half of the nodes get the second one first: whichever is recorded first, the other makes the proof, and the ban is the same everywhere",
  act: async (stage) => {
    const { target, honest } = stage;
    await stage.round();
    const evil = await stage.join();
    await stage.vote(target, honest.slice(0, 1));
    stage.mustAbort.add(target);
    const both = ["7", "8"].map((value) => stage.message(evil.key, value));
    await Promise.all([
      stage.strike(evil, both, honest.slice(0, 2)),
      stage.strike(evil, both.toReversed(), honest.slice(2)),
    ]);
    await stage.caught(evil, "DOUBLE_VOTING");
    await stage.vote(target, honest.slice(1));
    await stage.round();
  },
});
