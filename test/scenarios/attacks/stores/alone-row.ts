import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-row",
  summary:
    "whoever has the database's password queues two values that nobody voted, in one batch with what was voted: trustees do not sign them, and what was voted is paid",
  short: true,
  without: [
    {
      rule: "a trustee signs only what is claimed",
      module: "engine/src/certificates/cosigner.ts",
      text: "if (snapshot?.claim !== value) return err(`${txId} is not claimed for this value`);",
      instead: "",
    },
    {
      rule: "a trustee signs only what t trustees have voted",
      module: "engine/src/certificates/cosigner.ts",
      text: "if (votedUnder(snapshot, value, counting, verify, heard) === null)",
      instead: "if (false)",
    },
  ],
  act: async (stage, intruder) => {
    await Promise.all([stage.target, "another"].map((id) => intruder.insert(id, 666n, "QUEUED")));
  },
});
