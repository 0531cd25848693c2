import { alone } from "../../lib/attack/alone.ts";

export const scenario = alone({
  name: "alone-confirmed",
  summary:
    "etcd and PostgreSQL say that a value was paid, with votes that nobody cast: no node says so, for each reads the contract itself",
  short: true,
  without: [
    {
      rule: "CONFIRMED is what this node has read in the contract",
      module: "engine/src/certificates/confirmations.ts",
      text: `status === "CONFIRMED" ? "SUBMITTED" : status`,
      instead: "status",
    },
  ],
  act: async (stage, intruder) => {
    const { target } = stage;
    await intruder.insert(target, 666n, "FINALIZED");
    await intruder.pretend(intruder.votes(target, 666n), "CONFIRMED");
  },
});
