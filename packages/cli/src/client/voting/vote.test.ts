import { writeFileSync } from "node:fs";
import { json } from "node:stream/consumers";
import { expect, it } from "vitest";
import { failure, quorate, serve, useScratch } from "../../testing/fixtures.ts";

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

it("with --park, a timeout says that the vote may still be cast", async () => {
  const parked = { txId: "tx", value: "7", outcome: "PENDING", status: null, parked: true };
  const url = await serve(({ headers }, response) => {
    const results = headers.prefer === "respond-async" ? [{ httpStatus: 202, ...parked }] : [];
    response.writeHead(200, { "retry-after": 5 }).end(JSON.stringify({ nodeId: "n", results }));
  });
  const said = await quorate("vote", "tx", "7", "--park", "--timeout", "3", "--node", url);
  expect(said).toEqual(failure(1, "may still be cast"));
});

const STATUS = {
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

it("no wide value is sent to a node of release 0.1.0, which tells no valueBits", async () => {
  const paths = new Set();
  const url = await serve((request, response) => {
    paths.add(request.url);
    response.end(JSON.stringify(STATUS));
  });
  const vote = (...words) => quorate("vote", ...words, "--node", url);
  const file = scratch("votes.csv");
  writeFileSync(file, `id,value\na,1\nb,${2n ** 64n}\n`);
  expect(await vote("tx", `${2n ** 64n}`)).toEqual(failure(2, "from 0 to 18446744073709551615"));
  expect(await vote("tx", "--hash", file)).toEqual(failure(2, "--value-bits 256"));
  expect(await vote("--file", file)).toEqual(failure(2, "line 3"));
  expect([...paths]).toEqual(["/v1/status"]);
});

it.each([{ flags: [] }, { flags: ["--dry-run"] }])(
  "vote --file $flags names the rows that could be read two ways",
  async ({ flags }) => {
    const url = await serve(({ url: path }, response) => {
      if (path === "/v1/status") response.end(JSON.stringify(STATUS));
      else response.writeHead(404).end('{"error":{"code":"NOT_FOUND"}}');
    });
    const file = scratch("votes.csv");
    const warningsOn = async (rows) => {
      writeFileSync(file, `id,value,fee\n${rows}`);
      const { stderr } = await quorate("vote", "--file", file, "--node", url, "--json", ...flags);
      return stderr.split("\n").filter((line) => line.startsWith("warning:"));
    };
    expect(await warningsOn('a,4000,101\nb,"25",102\n')).toEqual([]);
    expect(await warningsOn("a,25,101\nb,4000,102\nc,40,103\n")).toEqual([
      expect.stringMatching(/two ways.* as written: lines 2, 4\./),
    ]);
    const many = Array.from({ length: 12 }, (_, at) => `a${at},25,101\n`).join("");
    expect(await warningsOn(many)).toEqual([expect.stringContaining("10, 11 and 2 more.")]);
  },
);

it("vote --file casts an ambiguous row only with --as-written", async () => {
  const posted: unknown[] = [];
  const url = await serve(async (request, response) => {
    if (request.method === "POST") posted.push(await json(request));
    if (request.url === "/v1/status") response.end(JSON.stringify(STATUS));
    else response.writeHead(404).end('{"error":{"code":"NOT_FOUND"}}');
  });
  const file = scratch("votes.csv");
  writeFileSync(file, "id,value,currency\na,2,500\n");
  const vote = (...words) => quorate("vote", ...words, "--node", url);
  expect(await vote("--file", file)).toEqual(failure(2, 'line 2: "2,500" may be one number'));
  expect(await vote("a", "2", "--as-written")).toEqual(failure(2, "--as-written needs --file"));
  expect(posted).toEqual([]);
  expect((await vote("--file", file, "--as-written")).stderr).toContain("as written: line 2.");
  expect(posted).toEqual([{ votes: [{ txId: "a", value: "2" }] }]);
});

it("a vote on an aborted id is called recorded, because it can still get its trustee banned", async () => {
  const url = await serve((_request, response) =>
    response.writeHead(409).end('{"error":{"code":"TX_ABORTED"}}'),
  );
  const said = await quorate("vote", "tx", "7", "--node", url);
  expect(said).toEqual(failure(1, "the vote is recorded"));
  expect(said.stderr).not.toContain("refused");
});
