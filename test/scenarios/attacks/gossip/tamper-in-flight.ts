import { attack } from "../../lib/attack/attack.ts";

const VICTIM = "trustee-1";

export const scenario = attack({
  name: "tamper-in-flight",
  summary: `a forwarding trustee changes the value inside a message of ${VICTIM}, and its sequence number, and a bit of it: the author's envelope no longer holds, so it is dropped and neither is banned`,
  short: true,
  act: async (stage) => {
    const { target } = stage;
    await stage.round();
    const evil = await stage.join();
    const victim = await stage.key(VICTIM);
    const good = stage.message(victim, "7");
    const bit = Uint8Array.from(good.data);
    bit[80] = (bit[80] ?? 0) ^ 1;
    await stage.strike(evil, [
      { ...good, data: stage.frame(victim, { txId: target, value: "9" }) },
      { ...good, data: bit },
      { ...good, seqno: Uint8Array.from(good.seqno, (byte) => byte ^ 0xff) },
    ]);
    await stage.allJudged(evil);
    const votes = await stage.under(`votes/${target}/`);
    stage.expect(!votes.has(VICTIM), "a vote that was changed on its way was recorded");
    await stage.vote(target);
    await stage.reached(target);
    await stage.round();
  },
});
