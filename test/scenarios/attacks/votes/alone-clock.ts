import { alone } from "../../lib/attack/alone.ts";

const DEADLINE_MS = 5_000;
const IDS = ["honest-early", "honest-forged"] as const;

export const scenario = alone({
  name: "alone-clock",
  summary:
    "a trustee votes on ids more than a deadline before they are due, and writes a vote in another's name beside its own: no clock starts, and the ids are paid when the others vote",
  protocol: { deadlineMs: DEADLINE_MS },
  without: [
    {
      rule: "an id has no clock until the votes of enough trustees verify",
      module: "core/src/tally/clock.ts",
      text: "return tx.votes.size >= needed && clockVoters(tx, charter, verify, heard).length === needed;",
      instead: "return true;",
    },
  ],
  act: async (stage, intruder) => {
    const [early, forged] = IDS;
    const evil = await stage.join();
    await evil.peer.publish([stage.message(evil.key, "7", early)]);
    await stage.recorded(early, evil.key.name);
    // Its own and trustee-4's.
    await intruder.pretend(intruder.votes(forged, 7n).slice(-2), "THRESHOLD_REACHED");
    await stage.rest(DEADLINE_MS + 2_500);
    await Promise.all([stage.vote(early), stage.vote(forged, stage.honest.slice(0, 3))]);
    for (const txId of IDS) await stage.reached(txId);
  },
});
