import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { openListHost } from "./list-host.ts";

test("the URL of a list's manifest stands for its folder", async () => {
  await using server = createServer(({ url }, response) => response.end(JSON.stringify(url)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  for (const path of ["/may", "/may/", "/may/manifest.json"]) {
    const { load } = openListHost(`http://127.0.0.1:${port}${path}?signature=1`);
    expect(await load("rows/0.json")).toBe("/may/rows/0.json?signature=1");
  }
});
