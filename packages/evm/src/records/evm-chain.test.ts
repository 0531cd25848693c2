import { realClock } from "@quorate/testkit";
import { hexToBytes, keccak256 } from "viem";
import { describe, expect, test } from "vitest";
import { mergeOutcomes } from "../rpc/send-raw.ts";
import {
  type Answer,
  endsWithSignal,
  http,
  refusal,
  type Script,
} from "../testing/scripted-rpc.ts";
import { shown } from "../testing/test-world.ts";
import * as on from "../testing/scripted-chain.ts";

const { CONTRACT, chainOf, DEAD, failure } = on;
const AT_ONCE = { unhealthyMs: 0 };

/** A script that is dead for as long as the condition holds. */
const deadWhile = (isDown: () => boolean): Script => ({
  "*": () => (isDown() ? http(503) : undefined),
});

describe("a start", () => {
  const [OTHER_CHAIN, NO_CODE] = [{ eth_chainId: "0x1" }, { eth_getCode: "0x" }];
  const start = async (...scripts: Script[]) => (await chainOf(scripts)).start();

  // The last two: as an earlier build answers a call that it lacks, without a fallback and with one.
  test.each<Answer>([`0x${"00".repeat(32)}`, refusal("execution reverted", 3), "0x"])(
    "refuses code that is not the recorder of this version (%#)",
    async (eth_call) => {
      const text = `${CONTRACT}, but it is no QuorateRecorder of this version`;
      await failure(start({ eth_call }), { code: "NO_CONTRACT", retryable: false }, text);
    },
  );

  test("waits if the call goes to a node behind the URL that lacks the deployment", async () => {
    const eth_getCode = ({ params }) => (params[1] === "latest" ? undefined : "0x");
    const behind = start({ eth_getCode, eth_call: "0x" });
    await failure(behind, { code: "NO_CONTRACT", retryable: true }, `no code at ${CONTRACT}`);
    await start({ eth_call: ({ params }) => (params[1] === "latest" ? "0x" : undefined) });
  });

  test.each([
    ["on another chain", "WRONG_CHAIN", OTHER_CHAIN, "chain 1, but chain 1337 was expected", false],
    ["without the contract", "NO_CONTRACT", NO_CODE, `no code at ${CONTRACT}`, true],
  ] as const)(
    "goes on beside an endpoint %s, names it, and ends when no other is left",
    async (_what, code, odd, why, retryable) => {
      const chain = await chainOf([odd, {}], AT_ONCE);
      await chain.start();
      expect(chain.lines().join()).toContain(why);
      await failure(start(odd), { code, retryable }, why);
      await failure(start(odd, odd), { code, retryable }, why);
      // The other one may come back and be right.
      await failure(start(odd, DEAD), { retryable: true });
    },
  );

  let nowMs = 0;
  const clock = { ...realClock, monotonicMs: () => nowMs };
  const outage = { ...NO_CODE, ...deadWhile(() => nowMs === 5_000) };
  test.each([
    ["and not for good", [NO_CODE], [0, 9_999, 10_000]],
    ["no longer beside an endpoint on another chain", [OTHER_CHAIN, NO_CODE], [0, 10_000]],
    ["and takes no outage for time to catch up", [outage], [0, 5_000, 30_000, 40_000]],
  ])("waits for a contract that is new, %s", async (_law, scripts, timesMs) => {
    const chain = await chainOf(scripts, { ...AT_ONCE, clock });
    for (nowMs of timesMs) await failure(chain.start(), { retryable: nowMs !== timesMs.at(-1) });
  });

  test("shows nothing secret of the URLs in its log or its errors", async () => {
    const withKey = (url: string): string =>
      `${url.replace("http://", "http://alice7:passw0rd@")}/v2/s3cr3t-key?token=t0ken-t0ken`;
    const chain = await chainOf([{}, {}], {}, withKey);
    await chain.at(0).close();
    await chain.start();
    const wrong = await chainOf([{}], { chainId: 5 }, withKey);
    const text = `${wrong.at(0).host} is on chain 1337, but chain 5 was expected`;
    const error = await failure(wrong.start(), {}, text);
    expect(chain.lines().length).toBeGreaterThan(1);
    for (const line of [...chain.lines(), ...wrong.lines(), shown(error)])
      expect(line).not.toMatch(/alice7|passw0rd|s3cr3t|t0ken/);
  });

  test("ends with the signal's reason", () =>
    endsWithSignal(async (url, signal) => (await chainOf([{}], {}, () => url)).start({ signal })));
});

describe("endpoints", () => {
  test("are asked in order, and a broken one is tried last afterwards", async () => {
    const chain = await chainOf([DEAD, {}]);
    expect((await chain.head()).number).toBe(5n);
    await chain.head();
    expect(chain.at(0).seen).toHaveLength(1);
  });

  test("that come back are asked again after their time aside", async () => {
    let down = true;
    const chain = await chainOf([deadWhile(() => down), {}], AT_ONCE);
    await chain.head();
    down = false;
    const asked = chain.at(1).seen.length;
    await chain.head();
    expect(chain.at(1).seen).toHaveLength(asked);
  });

  test("on another chain are not read from, even when they come up late", async () => {
    let down = true;
    const wrong = { ...deadWhile(() => down), eth_chainId: "0x1", eth_getBalance: "0x63" };
    const chain = await chainOf([wrong, { eth_getBalance: "0x7" }], AT_ONCE);
    await chain.start();
    down = false;
    expect(await chain.balanceWei(CONTRACT)).toBe(7n);
    expect(chain.at(0).count("eth_getBalance")).toBe(0);
  });

  test("that answer nonsense count as broken", async () => {
    const chain = await chainOf([{ eth_getBalance: "lots" }, { eth_getBalance: "0x7" }]);
    expect(await chain.balanceWei(CONTRACT)).toBe(7n);
  });

  test("that all fail are all named", async () => {
    const chain = await chainOf([DEAD, { "*": http(500) }]);
    for (const { host } of chain.servers) await failure(chain.head(), on.UNREACHABLE, host);
  });
});

describe("a send", () => {
  const RAW = hexToBytes("0x02c0");
  const says = (answer: Answer): Script => ({ eth_sendRawTransaction: answer });
  const [takes, used] = [says(keccak256(RAW)), says(refusal("nonce too low"))];
  const [known, strange] = [says(refusal("already known")), says(refusal("x".repeat(5_000)))];

  test("goes to every endpoint, and one that takes it is enough", async () => {
    const chain = await chainOf([used, takes]);
    expect((await chain.send(RAW)).kind).toBe("accepted");
    await expect.poll(() => chain.servers.map(({ seen }) => seen.length)).toEqual([1, 1]);
    expect(chain.at(0).seen[0]?.params).toEqual(["0x02c0"]);
  });

  test.each([
    ["accepted", "one took it, without waiting for a silent one", [on.SILENT, takes]],
    ["already-known", "another calls its nonce used", [used, known]],
    ["nonce-too-low", "the others tell less", [DEAD, used, strange]],
    ["unknown", "nothing more is said, however long", [DEAD, strange]],
    ["unknown", "the answer is another hash", [says(on.HASH)]],
    ["unreachable", "nobody answers", [DEAD]],
  ])("is %s when %s", async (kind, _when, scripts) => {
    const outcome = await (await chainOf(scripts, on.PATIENT)).send(RAW);
    expect(outcome.kind).toBe(kind);
    expect(outcome.detail.length).toBeLessThanOrEqual(300);
  });

  test("is accepted rather than already known, where both are said", () => {
    const outcomes = (["already-known", "accepted"] as const).map((kind) => ({ kind, detail: "" }));
    expect(mergeOutcomes(outcomes).kind).toBe("accepted");
  });

  test("tells what an endpoint said, though another was silent", async () => {
    const words = "replacement transaction underpriced";
    const chain = await chainOf([on.SILENT, says(refusal(words))], { timeoutMs: 1_000 });
    const detail = expect.stringContaining(words);
    expect(await chain.send(RAW)).toEqual({ kind: "underpriced", detail });
  });

  test("ends with the signal's reason", () =>
    endsWithSignal(async (url, signal) =>
      (await chainOf([{}], {}, () => url)).send(RAW, { signal }),
    ));
});
