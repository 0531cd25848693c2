import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { failure, quorate, serve, useScratch } from "../testing/fixtures.ts";

const scratch = useScratch();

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

it("no wide value is sent to a node of release 0.1.0, which tells no valueBits", async () => {
  const status = {
    clusterId: "c",
    nodeId: "n",
    peerId: "p",
    version: "0.1.0",
    epoch: 1,
    charter: "x",
    rules: { version: 1, policy: "strict-abort", settleMs: 1, deadlineMs: 30_000 },
    threshold: 1,
    totalNodes: 1,
    faultBounds: { specified: 0, safety: 0, liveness: 0, warnings: [] },
    ready: true,
    checks: [],
    trustees: [],
    openTransactions: 0,
    pendingVotes: 0,
  };
  const paths = new Set();
  const url = await serve((request, response) => {
    paths.add(request.url);
    response.end(JSON.stringify(status));
  });
  const vote = (...words) => quorate("vote", ...words, "--node", url);
  const file = scratch("votes.csv");
  writeFileSync(file, `id,value\na,1\nb,${2n ** 64n}\n`);
  expect(await vote("tx", `${2n ** 64n}`)).toEqual(failure(2, "from 0 to 18446744073709551615"));
  expect(await vote("tx", "--hash", file)).toEqual(failure(2, "--value-bits 256"));
  expect(await vote("--file", file)).toEqual(failure(2, "line 3"));
  expect([...paths]).toEqual(["/v1/status"]);
});

it("a vote on an aborted id is called recorded, because it can still get its trustee banned", async () => {
  const url = await serve((_request, response) =>
    response.writeHead(409).end('{"error":{"code":"TX_ABORTED"}}'),
  );
  const said = await quorate("vote", "tx", "7", "--node", url);
  expect(said).toEqual(failure(1, "the vote is recorded"));
  expect(said.stderr).not.toContain("refused");
});
