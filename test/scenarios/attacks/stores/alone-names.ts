import { alone } from "../../lib/attack/alone.ts";

const DEADLINE_MS = 4_000;

export const scenario = alone({
  name: "alone-names",
  summary:
    "a trustee writes votes into etcd in all the others' names, and that they were counted and claimed: nobody signs for them, and nobody is banned for what was said in its name",
  protocol: { deadlineMs: DEADLINE_MS },
  without: [
    {
      rule: "a trustee verifies the votes for which it signs",
      module: "engine/src/certificates/cosigner.ts",
      text: "if (votedUnder(snapshot, value, counting, verify, heard) === null)",
      instead: "if (votedUnder(snapshot, value, counting, () => true) === null)",
    },
  ],
  act: async (stage, intruder) => {
    const { target } = stage;
    await intruder.pretend(intruder.votes(target, 666n), "SUBMITTED");
    const got = await intruder.collect({ [target]: 666n });
    stage.expect(got.signatures.size === 1, `${got.signatures.size - 1} signed for forged votes`);
    stage.expect(!(await intruder.deliver(got)), "the contract took one trustee's word");
    await stage.rest(DEADLINE_MS);
  },
});
