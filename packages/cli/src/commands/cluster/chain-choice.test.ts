import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../../program.ts";
import { recordingTerminal } from "../../testing/test-terminal.ts";

/** What a chain is like that the endpoint speaks of. */
interface Chain {
  readonly id: number;
  readonly blockSeconds: number;
  readonly baseFeeGwei: number;
  readonly final: boolean;
}

const MAINNET: Chain = { id: 1, blockSeconds: 12, baseFeeGwei: 3, final: true };

let scratch = "";
let server: Server;
let rpc = "";
let chain = MAINNET;
beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "quorate-chain-"));
  for (const name of ["anna", "ben", "cleo"])
    await run(["trustee", "create", name, "--out", join(scratch, name)], recordingTerminal());
  server = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk);
    const { id, method, params } = JSON.parse(Buffer.concat(chunks).toString());
    response.end(JSON.stringify({ jsonrpc: "2.0", id, result: answerTo(method, params[0]) }));
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  rpc = `http://u:s3cret@127.0.0.1:${typeof address === "object" ? address?.port : 0}/s3cret-key`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
  rmSync(scratch, { recursive: true });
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
const cardOf = (name: string): string => join(scratch, name, "card.json");
async function create(...flags: readonly string[]) {
  const out = join(scratch, String(++clusters));
  const terminal = recordingTerminal();
  const cards = ["anna", "ben", "cleo"].map(cardOf);
  const words = ["cluster", "create", ...cards, "--threshold", "2", "--out", out];
  const code = await run([...words, ...flags], terminal);
  const said = terminal.stdout() + terminal.stderr();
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
  const wrong = createServer((_request, response) =>
    response.writeHead(status, { location: "https://other.example/s3cret" }).end(),
  );
  await new Promise<void>((resolve) => void wrong.listen(0, "127.0.0.1", resolve));
  const address = wrong.address();
  const host = `127.0.0.1:${typeof address === "object" ? address?.port : 0}`;
  for (const flags of [[], ["--chain-id", "1"]]) {
    const refused = await create("--rpc", `http://${host}/s3cret-key`, ...flags);
    expect(refused).toMatchObject({ code: 2, said: expect.stringContaining(`${host}: it ${why}`) });
    expect(refused.said).not.toContain("--chain-id");
  }
  wrong.close();
});

test("only a chain for development gets confirmations and a quick look without being asked", async () => {
  const { chosen } = await create();
  expect(chosen).toEqual({ chainId: 31_337, finality: 2, pollMs: 250 });
});

test("trustees on machines of their own are never told that a server is on 127.0.0.1", async () => {
  const away = ["dora", "--address", "/dns4/dora.example/tcp/4001", "--out", join(scratch, "dora")];
  expect(await run(["trustee", "create", ...away], recordingTerminal())).toBe(0);
  const words = [
    "cluster",
    "create",
    cardOf("dora"),
    "--threshold",
    "1",
    "--out",
    "/nonexistent/x",
  ];
  const terminal = recordingTerminal();
  expect(await run(words, terminal)).toBe(2);
  expect(terminal.stderr()).toMatch(/--etcd is missing.*\n.*--rpc is missing/);
});
