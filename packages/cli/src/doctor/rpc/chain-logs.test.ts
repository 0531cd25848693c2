import { realClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { lineOf, serveRpc } from "../../testing/fixtures.ts";
import { checkChainLogs } from "./chain-logs.ts";

const ADDRESS = `0x${"11".repeat(20)}`;
const HASH = `0x${"22".repeat(32)}`;
const NEWEST = 15_000_000;
const DEPLOYED = 1_001;

/** Four blocks share each second. The endpoint has the logs from `oldest` on, `span` blocks at a time. */
const endpoint = ({ oldest = 0, span = Infinity }) =>
  serveRpc((method, [first]) => {
    if (method === "eth_getStorageAt") return `0x${((250n << 64n) + 1n).toString(16)}`;
    if (method === "eth_getBlockByNumber") {
      const number = first === "latest" ? NEWEST : Number(first);
      return { number, hash: HASH, timestamp: Math.floor(number / 4) };
    }
    const [from, to] = [Number(first.fromBlock), Number(first.toBlock)];
    if (to - from >= span) return "too wide";
    const log = { address: ADDRESS, topics: [], data: "0x", transactionHash: HASH };
    return from === DEPLOYED && from >= oldest ? [{ ...log, blockNumber: from }] : [];
  });

it("reads a recorder's old event from each endpoint", async () => {
  const hosts = await Promise.all([{}, { oldest: NEWEST - 100 }, { span: 10 }].map(endpoint));
  const rpcUrls = hosts.map((host) => `http://${host}/s3cret`);
  const lines = (await checkChainLogs({ rpcUrls, contractAddress: ADDRESS }, realClock)).map(
    lineOf,
  );
  expect(lines).toEqual(
    [
      `^ok chain logs: ${hosts[0]} serves those of blocks 1001 and 15000000`,
      `^warn chain logs: ${hosts[1]} does not serve old logs`,
      `^warn chain logs: ${hosts[2]} serves about 10 blocks a request, .* 408 hours`,
    ].map((line) => expect.stringMatching(line)),
  );
  expect(lines.join()).not.toContain("s3cret");
});
