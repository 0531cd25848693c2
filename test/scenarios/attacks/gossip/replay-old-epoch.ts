import { attack } from "../../lib/attack/attack.ts";
import { beginNextEpoch } from "../../lib/attack/next-epoch.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "replay-old-epoch",
  summary: `a trustee keeps votes that it and ${VICTIM} signed, until a new epoch has begun, and publishes them then: they open no transaction, and are held against nobody`,
  refusedBy: ["wrong_cluster_or_epoch", "wrong_epoch", "old_epoch", "WRONG_EPOCH"],
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    await stage.round();
    const kept = [await stage.key(VICTIM), evil.key].map((signer, i) =>
      stage.envelop(evil.key, stage.frame(signer, { txId: `${target}-${i}`, value: "7" })),
    );
    await beginNextEpoch(stage);
    await stage.strike(evil, kept);
    await stage.allJudged(evil);
    for (const i of kept.keys())
      await stage.nothingRecorded(`${target}-${i}`, "a vote of an earlier epoch");
    await stage.round();
  },
});
