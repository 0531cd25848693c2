import { alone, isPaid } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-late-dissent",
  summary:
    "a trustee votes against a value in the moment in which it is claimed: the others sign it all the same, and it is paid",
  without: [
    {
      rule: "a vote against what is claimed changes nothing",
      module: "engine/src/certificates/cosigner.ts",
      text: "if (votedUnder(snapshot, value, counting, verify, heard) === null)",
      instead: `
        const isAgainst = ({ vote }) => vote.value !== value;
        if (
          votedUnder(snapshot, value, counting, verify, heard) === null ||
          [...snapshot.votes.values()].some(isAgainst)
        )
      `,
    },
  ],
  // Time for the vote to be known to all before anybody is asked to sign.
  submitterSettings: { sender: { batchWindowMs: 3_000 } },
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.vote(target);
    const claimed = async (): Promise<boolean> => (await stage.under("claims/")).has(target);
    while (!(await claimed())) await stage.rest(5);
    await evil.peer.publish([stage.message(evil.key, "8")]);
    await stage.recorded(target, evil.key.name);
    await stage.comes(() => isPaid(stage, target), "the disputed value in the contract");
  },
});
