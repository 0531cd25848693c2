import { expect, it } from "vitest";
import { quorate, serve } from "../testing/fixtures.ts";

it("a vote is retried while the node is overloaded, and the command says so", async () => {
  const taken = { txId: "tx", nodeId: "n", value: "7", outcome: "RECORDED", status: "COLLECTING" };
  let asked = 0;
  const url = await serve((_request, response) => {
    if (asked++ > 0) response.end(JSON.stringify(taken));
    else response.writeHead(503).end('{"error":{"code":"OVERLOADED"}}');
  });
  expect(await quorate("vote", "tx", "7", "--node", url)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("RECORDED"),
    stderr: expect.stringContaining("OVERLOADED; retrying for up to 120 s"),
  });
});
