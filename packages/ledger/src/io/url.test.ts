import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { ledgerAt } from "./url.ts";

type Answer = (response: ServerResponse) => void;
const TILE = "2027/tile/0/000";
const says =
  (status: number, body = ""): Answer =>
  (response) =>
    response.writeHead(status).end(body);

/** The ledger of a server that gives these answers in turn. */
async function ledgerAnswering(...answers: Answer[]) {
  const server = createServer((_, response) => answers.shift()?.(response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return ledgerAt(`http://127.0.0.1:${port}`);
}

const readFrom = async (...answers: Answer[]) =>
  String(await (await ledgerAnswering(...answers)).read(TILE));

test.each([408, 500, 521])("a proxy's %i is retried", async (status) => {
  expect(await readFrom(says(status, "<html>"), says(200, "tile"))).toBe("tile");
});

test("a gateway's JSON error is not taken for the server's own", async () => {
  const gateway = (status: number, code: string) =>
    says(status, JSON.stringify({ error: { code, message: "no upstream" } }));
  const [checkpoint, tile] = [says(200, "checkpoint"), says(200, "tile")];
  const ledger = await ledgerAnswering(
    gateway(500, "INTERNAL"),
    checkpoint,
    gateway(404, "NOT_FOUND"),
    checkpoint,
    tile,
  );
  await ledger.read("checkpoint");
  expect(String(await ledger.read(TILE))).toBe("tile");
});

test("the server's own 500 is not retried", async () => {
  const damaged = says(500, '{"error":{"code":"LEDGER_DAMAGED","message":"damaged"}}');
  await expect(readFrom(damaged, says(200, "tile"))).rejects.toThrow("HTTP 500: damaged");
});

test("a 404 means a missing file only while the server still has its checkpoint", async () => {
  const [checkpoint, notFound] = [says(200, "checkpoint"), says(404)];
  const restart = [notFound, notFound, checkpoint, says(200, "tile")];
  const ledger = await ledgerAnswering(checkpoint, ...restart, notFound, checkpoint, notFound);
  await ledger.read("checkpoint");
  expect(String(await ledger.read(TILE))).toBe("tile");
  expect(await ledger.read(TILE)).toBeNull();
});

test("a proxy's fault is tried again or told, and never taken for the file", async () => {
  const badGateway = (response: ServerResponse) => response.writeHead(502).end();
  expect(await readFrom(badGateway, (response) => response.end("tile"))).toBe("tile");
  await expect(readFrom((response) => response.end())).rejects.toThrow(/empty/);
  await expect(
    readFrom((response) => response.setHeader("content-encoding", "gzip").end("tile")),
  ).rejects.toThrow(/compressed/);
});
