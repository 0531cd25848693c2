import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { ledgerAt } from "./url.ts";

/** Reads a tile from a server that gives these answers in turn. */
async function readFrom(...answers: ((response: ServerResponse) => void)[]) {
  const server = createServer((_, response) => answers.shift()?.(response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return String(await ledgerAt(`http://127.0.0.1:${port}`).read("2027/tile/0/000"));
}

test("a proxy's fault is tried again or told, and never taken for the file", async () => {
  const badGateway = (response: ServerResponse) => response.writeHead(502).end();
  expect(await readFrom(badGateway, (response) => response.end("tile"))).toBe("tile");
  await expect(readFrom((response) => response.end())).rejects.toThrow(/empty/);
  await expect(
    readFrom((response) => response.setHeader("content-encoding", "gzip").end("tile")),
  ).rejects.toThrow(/compressed/);
});
