import { text } from "node:stream/consumers";
import { loopbackServer } from "@quorate/testkit";
import { expect, test } from "vitest";
import { httpPost } from "./http-post.ts";

test("a request is sent again if a kept connection is reset, and not if a new one is", async () => {
  const used = new Set();
  let [requests, resetsAll] = [0, false];
  const { url } = await loopbackServer(({ socket }, response) => {
    requests++;
    if (resetsAll || used.has(socket)) return void socket.destroy();
    used.add(socket);
    response.end("fine");
  });
  const { signal } = new AbortController();
  const post = async () => text((await httpPost(url, { headers: {}, body: "{}", signal })).body);
  expect([await post(), await post(), requests]).toEqual(["fine", "fine", 3]);
  resetsAll = true;
  await expect(post()).rejects.toMatchObject({ code: "ECONNRESET" });
  expect(requests).toBe(5);
});
