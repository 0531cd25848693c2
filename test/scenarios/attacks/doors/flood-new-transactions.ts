import { LIMITS } from "@quorate/core";
import { attack } from "../../lib/attack/attack.ts";
import { honestShareUnder } from "../../lib/attack/throughput.ts";

/** It fills its quota in a quarter of a second. */
const FRAMES_PER_SECOND = 32;

export const scenario = attack({
  name: "flood-new-transactions",
  summary: `a trustee opens ${LIMITS.votesPerFrameMax} transactions with each of ${FRAMES_PER_SECOND} sound messages a second: honest throughput stays above 80 %, and what is beyond its quota is refused`,
  measures: true,
  act: async (stage) => {
    const evil = await stage.join();
    await honestShareUnder(stage, evil, {
      kind: "new-transactions",
      perSecond: FRAMES_PER_SECOND,
    });
    await stage.turnedAway(1, "quota");
    const { authorLoneTransactionsMax: quota, authorLoneOpenings: pace } = LIMITS;
    const isFull = async () => (await stage.under("transaction_status/new-")).size >= quota;
    await stage.comes(isFull, "the quota to be full", {
      timeoutMs: (2_000 * quota) / pace.perSecond,
    });
    await stage.round();
  },
});
