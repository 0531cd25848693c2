import type { Chain } from "@quorate/ports";
import { describe, expect, test } from "vitest";
import { createEvmChain } from "./evm-chain.ts";
import { IN_FORCE } from "../recorder/recorder-codec.ts";
import { CLUSTER, CONTRACT, chainOf, failure, serve } from "../testing/scripted-chain.ts";
import { createListLogger, type Scripted, systemClock } from "../testing/test-world.ts";

/** Whether a start at each of these times, in ms, failed with hope for the next one. */
async function hopeAt(
  timesMs: readonly number[],
  servers: Parameters<typeof chainOf>[0],
  before: (atMs: number) => void = () => {},
): Promise<readonly boolean[]> {
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const chain = chainOf(servers, { unhealthyMs: 0 }, { clock });
  const hope: boolean[] = [];
  for (nowMs of timesMs) {
    before(nowMs);
    hope.push((await failure(chain.start())).retryable);
  }
  return hope;
}

describe("a start", () => {
  test("refuses code that is not the recorder", async () => {
    const chain = chainOf([await serve({ eth_call: `0x${"00".repeat(32)}` })]);
    const error = await failure(chain.start());
    expect(error).toMatchObject({ code: "NO_CONTRACT", retryable: false });
    expect(error.message).toContain(CONTRACT);
  });

  test("refuses a recorder of an earlier build, which has no charter", async () => {
    // As a contract answers a call that it does not know, without a fallback and with one.
    const answers: readonly Scripted[] = [
      { error: { code: 3, message: "execution reverted" } },
      { result: "0x" },
    ];
    for (const answer of answers) {
      const server = await serve({}, (method, params) =>
        method === "eth_call" && JSON.stringify(params).includes(IN_FORCE.data) ? answer : null,
      );
      const error = await failure(chainOf([server]).start());
      expect(error).toMatchObject({ code: "NO_CONTRACT", retryable: false });
      expect(error.message).toContain("of this version");
    }
  });

  test.each([
    ["on another chain", "WRONG_CHAIN", { eth_chainId: "0x1" }, "chain 1337 was expected", false],
    ["without the contract", "NO_CONTRACT", { eth_getCode: "0x" }, "no code at", true],
  ])(
    "goes on beside an endpoint %s, names it, and ends when no other is left",
    async (_what, code, script, why, retryable) => {
      const logger = createListLogger();
      const odd = await serve(script);
      const chain = chainOf([odd, await serve({})], { unhealthyMs: 0 }, { logger });
      await chain.start();
      expect(logger.lines.join()).toContain(why);
      const none = await failure(chainOf([odd, await serve(script)]).start());
      expect(none).toMatchObject({ code, retryable });
      // The other one may come back and be right.
      const away = await serve({}, () => ({ status: 503, text: "" }));
      expect((await failure(chainOf([odd, away]).start())).retryable).toBe(true);
    },
  );

  test("waits for a contract that is new, and not for good", async () => {
    const missing = await serve({ eth_getCode: "0x" });
    expect(await hopeAt([0, 9_999, 10_000], [missing])).toEqual([true, true, false]);
  });

  test("waits no longer for it beside an endpoint on another chain", async () => {
    const servers = [await serve({ eth_chainId: "0x1" }), await serve({ eth_getCode: "0x" })];
    expect(await hopeAt([0, 10_000], servers)).toEqual([true, false]);
  });

  test("does not take an outage for time to catch up", async () => {
    let down = false;
    const server = await serve({ eth_getCode: "0x" }, () =>
      down ? { status: 503, text: "" } : null,
    );
    const hope = await hopeAt([0, 5_000, 30_000, 40_000], [server], (atMs) => {
      down = atMs === 5_000;
    });
    expect(hope).toEqual([true, true, true, false]);
  });

  test("shows nothing secret of the URLs in its log or its errors", async () => {
    const server = await serve({});
    const dead = await serve({});
    await dead.close();
    const withKey = (url: string): string =>
      `${url.replace("http://", "http://alice7:passw0rd@")}/v2/s3cr3t-key?token=t0ken-t0ken`;
    const logger = createListLogger();
    const build = (rpcUrls: readonly string[], chainId: number): Chain =>
      createEvmChain(
        {
          rpcUrls,
          chainId,
          contractAddress: CONTRACT,
          clusterId: CLUSTER.set.clusterId,
          timeoutMs: 5_000,
        },
        { clock: systemClock, logger },
      );
    await build([withKey(dead.url), withKey(server.url)], 1_337).start();
    const wrong = await failure(build([withKey(server.url)], 5).start());
    expect(wrong.message).toContain(new URL(server.url).host);
    expect(wrong.message).toContain("chain 5 was expected");
    expect(logger.lines.length).toBeGreaterThan(1);
    for (const line of [...logger.lines, wrong.message, String(wrong.stack)]) {
      expect(line).not.toMatch(/alice7|passw0rd|s3cr3t|t0ken/);
    }
  });
});
