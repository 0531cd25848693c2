import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { listen, quorate, serve, useScratch } from "../../testing/fixtures.ts";

/** What a chain is like that the endpoint speaks of. */
interface Chain {
  readonly id: number;
  readonly blockSeconds: number;
  readonly baseFeeGwei: number;
  readonly final: boolean;
}

const MAINNET: Chain = { id: 1, blockSeconds: 12, baseFeeGwei: 3, final: true };

const at = useScratch();
let rpc = "";
let chain = MAINNET;
beforeAll(async () => {
  for (const name of ["anna", "ben", "cleo"])
    await quorate("trustee", "create", name, "--out", at(name));
  const server = createServer(async (request, response) => {
    const { id, method, params } = JSON.parse(Buffer.concat(await request.toArray()).toString());
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result: answerTo(method, params[0]) }));
  });
  rpc = `http://u:s3cret@${await listen(server)}/s3cret-key`;
  return () => server.close().closeAllConnections();
});

const hex = (number: number): string => `0x${number.toString(16)}`;

function answerTo(method: string, tag: string): unknown {
  if (method === "eth_chainId") return hex(chain.id);
  if (tag === "finalized" && !chain.final) return null;
  const number = tag.startsWith("0x") ? Number(tag) : 1_000;
  return {
    number: hex(number),
    hash: `0x${"ab".repeat(32)}`,
    timestamp: hex(1_700_000_000 + Math.round(number * chain.blockSeconds)),
    baseFeePerGas: hex(Math.round(chain.baseFeeGwei * 1e9)),
  };
}

let clusters = 0;
const cardOf = (name: string): string => at(name, "card.json");
async function create(...flags: readonly string[]) {
  const out = at(String(++clusters));
  const cards = ["anna", "ben", "cleo"].map(cardOf);
  const words = ["cluster", "create", ...cards, "--threshold", "2", "--out", out];
  const { code, stdout, stderr } = await quorate(...words, ...flags);
  const said = stdout + stderr;
  expect(said).not.toContain("s3cret");
  if (code !== 0) return { code, said };
  const file = JSON.parse(readFileSync(join(out, "submitter", "submitter.json"), "utf8"));
  const { chainId, finality, pollMs } = file.chain;
  return { code, said, chosen: { chainId, finality, pollMs, ...file.sender } };
}

test("a public chain gets its own finality and pace, and the output says why", async () => {
  chain = MAINNET;
  const { said, chosen } = await create("--rpc", rpc);
  expect(chosen).toEqual({ chainId: 1, finality: "finalized", pollMs: 4_000 });
  expect(said).toContain(
    "chain 1: chain.finality finalized, chain.pollMs 4000 (a block takes 12.0 s, gas costs 3 gwei)",
  );
});

test("a fast chain is looked at more often, and dear gas raises the fee cap", async () => {
  chain = { id: 25, blockSeconds: 2.4, baseFeeGwei: 400, final: true };
  const { chosen } = await create("--rpc", rpc, "--chain-id", "25");
  expect(chosen).toEqual({ chainId: 25, finality: "finalized", pollMs: 800, feeCapGwei: 4_000 });
});

test("a chain that names no final block needs a person's word", async () => {
  chain = { ...MAINNET, id: 1_234, final: false };
  const refused = await create("--rpc", rpc);
  expect(refused).toMatchObject({ code: 2, said: expect.stringContaining("--finality 30") });
  const { chosen } = await create("--rpc", rpc, "--finality", "30");
  expect(chosen).toMatchObject({ finality: 30 });
});

test("an endpoint of another chain is refused, and one that is away needs the chain's id", async () => {
  chain = MAINNET;
  const other = await create("--rpc", rpc, "--chain-id", "137");
  expect(other).toMatchObject({ code: 2, said: expect.stringContaining("is on chain 1, not on") });
  const away = ["--rpc", "http://u:s3cret@127.0.0.1:9"];
  expect(await create(...away)).toMatchObject({
    code: 2,
    said: expect.stringContaining("--chain-id"),
  });
  const { said, chosen } = await create(...away, "--chain-id", "1");
  expect(chosen).toEqual({ chainId: 1, finality: "finalized" });
  expect(said).toContain("could not be asked: 127.0.0.1:9: bad port");
});

test.each([
  [301, "redirects to https://other.example: use that URL"],
  [401, "refuses the key in this URL (HTTP 401)"],
])("an endpoint that answers %d is a wrong URL, whatever chain is named", async (status, why) => {
  const { host } = new URL(
    await serve((_request, response) =>
      response.writeHead(status, { location: "https://other.example/s3cret" }).end(),
    ),
  );
  for (const flags of [[], ["--chain-id", "1"]]) {
    const refused = await create("--rpc", `http://${host}/s3cret-key`, ...flags);
    expect(refused).toMatchObject({ code: 2, said: expect.stringContaining(`${host}: it ${why}`) });
    expect(refused.said).not.toContain("--chain-id");
  }
});

test("only a chain for development gets confirmations and a quick look without being asked", async () => {
  const { chosen } = await create();
  expect(chosen).toEqual({ chainId: 31_337, finality: 2, pollMs: 250 });
});

test("trustees on machines of their own are never told that a server is on 127.0.0.1", async () => {
  const away = ["dora", "--address", "/dns4/dora.example/tcp/4001", "--out", at("dora")];
  expect((await quorate("trustee", "create", ...away)).code).toBe(0);
  const { code, stderr } = await quorate(
    "cluster",
    "create",
    cardOf("dora"),
    "-t",
    "1",
    "--out",
    at("x"),
  );
  expect(code).toBe(2);
  expect(stderr).toMatch(/--etcd is missing.*\n.*--rpc is missing/);
});
