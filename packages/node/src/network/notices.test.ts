import { expect, test } from "vitest";
import { rawPeer } from "./testing/raw-peer.ts";
import { addressOf, eventually, pair, seedOf } from "./testing/test-kit.ts";

async function listening() {
  const [a, b] = await pair();
  const heard = [];
  b.gossip.notices.listen((from, data) => heard.push([from, data.length]));
  /** Repeats a notice until it has come, because one that is under way holds back the next. */
  const tell = (bytes) =>
    eventually("the notice comes", () => {
      if (heard.some(([, length]) => length === bytes)) return true;
      a.gossip.notices.tellAll(new Uint8Array(bytes));
      return false;
    });
  return { a: a.gossip, heard, tell };
}

test("a notice arrives whole under its sender's name, unless it is too long", async () => {
  const { a, heard, tell } = await listening();
  a.notices.tellAll(new Uint8Array(16_385));
  await tell(16_384);
  expect(new Set(heard.map(String))).toEqual(new Set([`${a.localPeerId},16384`]));
});

test("a trustee without the protocol keeps its connection, and holds up no other", async () => {
  const { a, tell } = await listening();
  const old = await rawPeer(seedOf(3));
  await old.join(addressOf(a));
  for (const bytes of [1, 2, 3]) await tell(bytes);
  expect(old.connections()).toBe(1);
});
