import { attack } from "../../lib/attack/attack.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "reused-seqno",
  summary: `a trustee reuses sequence numbers, its own for two messages and those of ${VICTIM} for copies that overtake the originals: no message shadows another, every honest vote is recorded, nobody is banned`,
  act: async (stage) => {
    const { target } = stage;
    const evil = await stage.join();
    const seqno = new Uint8Array(8);
    const own = [`${target}-a`, `${target}-b`];
    await stage.strike(
      evil,
      own.map((txId) =>
        stage.envelop(evil.key, stage.frame(evil.key, { txId, value: "1" }), seqno),
      ),
    );
    for (const txId of own) await stage.recorded(txId, evil.key.name);
    // The copy under the attacker's name has the original's content and number, and so its message id.
    const original = stage.message(await stage.key(VICTIM), "7");
    const junk = stage.envelop(evil.key, new Uint8Array(40), original.seqno);
    const copy = stage.envelop(evil.key, original.data, original.seqno);
    await evil.peer.publish([junk, copy]);
    await evil.peer.publish([original]);
    await stage.recorded(target, VICTIM);
    await stage.vote(target);
    await stage.reached(target);
    await stage.allJudged(evil);
    await stage.round();
  },
});
