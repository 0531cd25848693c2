import { randomBytes } from "node:crypto";
import { attack } from "../../lib/attack/attack.ts";

export const scenario = attack({
  name: "malformed-frame",
  summary:
    "a trustee sends frames that are none, cut short, too long, of an unknown version, with broken counts, lengths and ids: each is rejected where it stops making sense; no crash, no ban",
  short: true,
  refusedBy: ["malformed"],
  act: async (stage) => {
    await stage.round();
    const evil = await stage.join();
    const good = stage.frame(evil.key, { txId: stage.target, value: "7" });
    const junk = malformed(good).map((data) => stage.envelop(evil.key, data));
    await stage.strike(evil, junk);
    await stage.turnedAway(1, "malformed");
    await stage.round();
    stage.expect(stage.honest.length === 4, "a node ended over a malformed frame");
  },
});

function malformed(good: Uint8Array): readonly Uint8Array[] {
  const changed = (at: number, ...bytes: readonly number[]): Uint8Array => {
    const copy = Uint8Array.from(good);
    copy.set(bytes, at);
    return copy;
  };
  return [
    Uint8Array.of(0),
    good.slice(0, 40),
    good.slice(0, -1),
    Buffer.concat([good, Uint8Array.of(0)]),
    changed(0, 9),
    // How many votes: none, two where there is one, more than a frame may hold.
    changed(65, 0, 0),
    changed(65, 0, 2),
    changed(65, 0xff, 0xff),
    // The first vote's length, and its first field's.
    changed(67, 0xff, 0xff),
    changed(69, 0, 1),
    // The domain's first letter is not text any more.
    changed(71, 0xff),
    randomBytes(good.length),
  ];
}
