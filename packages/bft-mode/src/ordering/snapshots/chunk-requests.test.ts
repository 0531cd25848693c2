import { SimClock } from "@quorate/testkit";
import { expect, test } from "vitest";
import { ChunkRequests } from "./chunk-requests.ts";
import { compress, sha256Hex } from "../storage/snapshot-format.ts";

test("chunks that take too long on a shared link are still taken", async () => {
  const clock = new SimClock();
  const all = Array.from({ length: 9 }, (_, i) => Buffer.from(`chunk ${i}`));
  const lacking = new Map(all.map((bytes) => [sha256Hex(bytes), bytes]));
  const held = new Map(lacking);
  const requests = new ChunkRequests({
    clock,
    onFailure: () => {},
    tell: (peer, { name }) => {
      const data = Buffer.from(compress(held.get(name))).toString("base64");
      clock.schedule(15_000, () => requests.onChunk(peer, { name, data }));
    },
  });
  for (let seconds = 0; seconds < 600 && lacking.size > 0; seconds += 2) {
    for (const { name } of requests.takeVerified()) lacking.delete(name);
    requests.request([...lacking.keys()], ["a", "b", "c"]);
    await clock.advance(2_000);
  }
  expect([...lacking.keys()]).toEqual([]);
  expect(requests.onChunk("a", { name: "never asked for", data: "" })).toBe(false);
});
