import { randomBytes } from "node:crypto";
import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "malformed-rpc",
  summary:
    "a trustee writes bytes on its gossip streams that are no RPC, noise, a length of 2^40, an empty message: its own streams break and nobody else's; no crash, no ban",
  act: async (stage) => {
    await stage.round();
    const junk = [
      Buffer.concat([Uint8Array.of(100), randomBytes(100)]),
      Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x40),
      Uint8Array.of(2, 0x12, 0x00),
      new Uint8Array(1_000).fill(0xff),
    ];
    for (const bytes of junk) {
      const { peer } = await stage.join();
      const { sent } = await peer.sendRaw(bytes);
      stage.expect(sent === 4, `the junk reached ${sent} nodes only`);
    }
    await stage.round();
    const alive = stage.honest.length;
    stage.expect(alive === 4, `only ${alive} of 4 honest nodes still run`);
  },
});
