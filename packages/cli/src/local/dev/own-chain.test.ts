import { existsSync } from "node:fs";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { failure, quorate, serve, useScratch } from "../../testing/fixtures.ts";
import { choosePorts } from "./ports.ts";

const at = useScratch("test");
const up = (...flags: string[]) => quorate("dev", "up", "--dir", at("dev"), ...flags);

/** It has unlocked accounts, and creates no ether. */
async function serveNetwork(chainId: number, idOf = (id: number) => id) {
  const methods: string[] = [];
  const block = { number: "0x0", hash: `0x${"ab".repeat(32)}`, timestamp: "0x1" };
  const results = {
    eth_chainId: `0x${chainId.toString(16)}`,
    eth_accounts: [`0x${"11".repeat(20)}`],
    eth_estimateGas: "0x100000",
    eth_getBlockByNumber: { ...block, gasLimit: "0x2000000", baseFeePerGas: "0x1" },
  };
  const url = await serve(async (request, response) => {
    const { id, method } = JSON.parse(await text(request));
    methods.push(method);
    const result = results[method];
    const answer = result ? { result } : { error: { code: -32_601, message: "no such method" } };
    response.end(JSON.stringify({ jsonrpc: "2.0", id: idOf(id), ...answer }));
  });
  return { url, methods };
}

test.each([1, 1_337])(
  "on chain %d, which creates no ether, nothing is sent unasked",
  async (id) => {
    const { url, methods } = await serveNetwork(id);
    const refused = await up("--rpc", `${url}/s3cret`);
    expect(refused).toEqual(failure(2, "--pay-with FILE"));
    expect(refused.stderr).not.toContain("s3cret");
    expect(methods.filter((method) => /send|sign/i.test(method))).toEqual([]);
    expect(existsSync(at("dev"))).toBe(false);
  },
);

test("an endpoint that answers with another request's id is told so", async () => {
  const { url } = await serveNetwork(31_337, () => 1);
  expect(await up("--rpc", url)).toEqual(failure(2, "another id than the request"));
});

test("a chain that does not answer, and flags that lack --rpc, are refused", async () => {
  const url = await serve((request) => request.destroy());
  expect(await up("--rpc", url)).toEqual(failure(2, "start your chain first"));
  expect(await up("--finality=0")).toEqual(failure(2, "need --rpc"));
});

test("a port of --base-port that is taken is named", async () => {
  const port = Number(new URL(await serve(() => {})).port);
  await expect(choosePorts(port, 1)).rejects.toThrow(`in use: ${port}`);
});
