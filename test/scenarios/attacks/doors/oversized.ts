import { randomBytes } from "node:crypto";
import { LIMITS } from "@quorate/core";
import { attack } from "../../lib/attack/attack.ts";

/** More than any node takes in one RPC. */
const RPC_BYTES = 6 * 1_024 * 1_024;

export const scenario = attack({
  name: "oversized",
  summary:
    "a trustee sends a message over 64 KiB, and then an RPC of 6 MiB: the message is rejected unread, the stream cut at the RPC; nobody is banned",
  refusedBy: ["gossip REJECT", "oversized"],
  act: async (stage) => {
    await stage.round();
    const evil = await stage.join();
    const large = stage.envelop(evil.key, randomBytes(LIMITS.voteFrameBytesMax + 1));
    await stage.strike(evil, [large]);
    await stage.allJudged(evil);
    await stage.turnedAway(1, "gossip REJECT", "oversized");
    await evil.peer.send([randomBytes(RPC_BYTES)]);
    await stage.round();
  },
});
