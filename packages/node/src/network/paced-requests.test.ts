import { PEER_REQUEST_BYTES_MAX } from "@quorate/core/ports";
import { realClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { eventually, pair, TRUSTEES } from "./testing/test-kit.ts";

const REQUEST = Uint8Array.of(1, 2, 3);

test("more answers than any rate limit's burst arrive whole, each to its own request", async () => {
  const [a, b] = await pair();
  const askers = new Set<string>();
  b.gossip.documents.listen(async (from, [byte = 0]) => {
    askers.add(from);
    return new Uint8Array(PEER_REQUEST_BYTES_MAX.answer).fill(byte);
  });
  const ask = async (byte: number): Promise<boolean> => {
    const answer = await a.gossip.documents.ask(b.gossip.localPeerId, Uint8Array.of(byte));
    const whole = Buffer.alloc(PEER_REQUEST_BYTES_MAX.answer, byte);
    return answer.kind === "answered" && whole.equals(answer.data);
  };
  const bytes = Array.from({ length: 60 }, (_, at) => at);
  expect(await Promise.all(bytes.map(ask))).toEqual(bytes.map(() => true));
  expect([...askers]).toEqual([a.gossip.localPeerId]);
});

test("votes pass while a request is open, and the next request waits for its end", async () => {
  const [a, b] = await pair();
  const held = Promise.withResolvers<Uint8Array>();
  let requests = 0;
  b.gossip.documents.listen(() => (requests++, held.promise));
  const answers = [1, 2].map(() => a.gossip.documents.ask(b.gossip.localPeerId, REQUEST));
  await eventually("the request arrives", () => requests === 1);
  await b.gossip.publish(Uint8Array.of(7));
  await eventually("the vote arrives", () => a.received.heard.length === 1);
  expect(requests).toBe(1);
  held.resolve(new Uint8Array(0));
  expect(await Promise.all(answers)).toMatchObject([{ kind: "answered" }, { kind: "answered" }]);
});

test("an answer beyond the limit, and one that never comes, are told apart", async () => {
  let isLate = false;
  const schedule = (ms: number, callback: () => void) =>
    realClock.schedule(isLate && ms === 10_000 ? 50 : ms, callback);
  const [a, b] = await pair({ clock: { ...realClock, schedule } });
  const ask = () => a.gossip.documents.ask(b.gossip.localPeerId, REQUEST);
  b.gossip.documents.listen(async () => new Uint8Array(PEER_REQUEST_BYTES_MAX.answer + 1));
  expect(await ask()).toEqual({ kind: "oversized" });
  isLate = true;
  b.gossip.documents.listen(() => new Promise(() => {}));
  expect(await ask()).toEqual({ kind: "timeout" });
});

test("a banned trustee gets no answer, although the trustees' log keeps it connected", async () => {
  const [a, b] = await pair();
  let requests = 0;
  b.gossip.documents.listen(async () => (requests++, REQUEST));
  b.gossip.link.setPeers([a.gossip.localPeerId]);
  b.gossip.ban(a.gossip.localPeerId);
  const ask = () => a.gossip.documents.ask(b.gossip.localPeerId, REQUEST);
  expect(await ask()).toEqual({ kind: "unreachable" });
  expect(b.gossip.status().connections).not.toEqual([]);
  expect(requests).toBe(0);
  b.gossip.unban(a.gossip.localPeerId);
  expect(await ask()).toMatchObject({ kind: "answered" });
});

test("an oversized request reaches no listener, and an absent peer is unreachable", async () => {
  const [a, b] = await pair();
  b.gossip.documents.listen(async () => REQUEST);
  const long = new Uint8Array(PEER_REQUEST_BYTES_MAX.request + 1);
  expect(await a.gossip.documents.ask(b.gossip.localPeerId, long)).toEqual({ kind: "unreachable" });
  const absent = TRUSTEES[5] ?? expect.fail();
  expect(await a.gossip.documents.ask(absent, REQUEST)).toEqual({ kind: "unreachable" });
});
