import { attack } from "../../lib/attack/attack.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "replay-other-cluster",
  summary: `a trustee brings votes that it and ${VICTIM} have validly signed in another cluster with the same keys: the cluster is part of what is signed, so they are ignored and held against nobody`,
  refusedBy: ["wrong_cluster_or_epoch", "wrong_cluster"],
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    const elsewhere = { txId: target, value: "9", charter: `0x${"ab".repeat(32)}` };
    const messages = [await stage.key(VICTIM), evil.key].map((signer) =>
      stage.envelop(evil.key, stage.frame(signer, elsewhere)),
    );
    await stage.strike(evil, messages);
    await stage.allJudged(evil);
    await stage.nothingRecorded(target, "a vote of another cluster");
    await stage.vote(target);
    await stage.reached(target);
    await stage.round();
  },
});
