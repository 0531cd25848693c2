import type { Chain } from "@quorate/core/ports";
import { txIdOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import * as on from "../testing/scripted-chain.ts";
import { type Answer, refusal, type Script } from "../testing/scripted-rpc.ts";
import { hex, shown } from "../testing/test-world.ts";

const { AGREED, BUSY, block, CONTRACT, chainOf, DEAD, DISAGREE, failure, HASH, receipt } = on;
const OTHER_HASH = `0x${"ee".repeat(32)}`;

const counting = (count: number): Script => ({ eth_getTransactionCount: hex(count) });
const countOf = (chain: Chain) => chain.transactionCount(CONTRACT, 5n, AGREED);

describe("an agreed read", () => {
  const has = { eth_getTransactionReceipt: receipt() };
  const receiptBy = async (...scripts: Script[]) => (await chainOf(scripts)).receipt(HASH, AGREED);

  test.each([0, 1, 2])("takes what two say alike, and sets liar %i aside", async (liar) => {
    const chain = await chainOf([counting(7), counting(7)].toSpliced(liar, 0, counting(9)));
    expect(await countOf(chain)).toBe(7n);
    await expect.poll(() => chain.troubles).toEqual([`${chain.at(liar).host} disagreed`]);
    expect(chain.lines().join()).toContain("says otherwise than two others");
  });

  test("is no answer when two endpoints say different things, and names both", async () => {
    const chain = await chainOf([counting(7), counting(9)]);
    for (const { host } of chain.servers) await failure(countOf(chain), DISAGREE, host);
    // Who of two lies nobody knows: both are read from as before.
    expect(await chain.transactionCount(CONTRACT, 5n)).toBe(7n);
  });

  test("is no answer when fewer than two answer, and shows nothing secret of the URLs", async () => {
    const withKey = (url: string): string => `${url}/v2/s3cr3t-key?token=t0ken-t0ken`;
    const chain = await chainOf([counting(7), DEAD], {}, withKey);
    const error = await failure(countOf(chain), DISAGREE, `${chain.at(1).host} failed: HTTP 503`);
    expect(shown(error)).not.toMatch(/s3cr3t|t0ken/);
    await failure(countOf(await chainOf([DEAD, DEAD])), DISAGREE);
  });

  test("is one endpoint's word where one is configured, even when it is given twice", async () => {
    expect(await countOf(await chainOf([counting(7)]))).toBe(7n);
    const twice = await chainOf([counting(7)], {}, (url) => [url, url]);
    expect(await countOf(twice)).toBe(7n);
    const methods = twice.at(0).seen.map(({ method }) => method);
    expect(methods).toEqual(["eth_chainId", "eth_syncing", "eth_getTransactionCount"]);
  });

  test("does not wait for a silent third", async () => {
    const chain = await chainOf([on.SILENT, counting(7), counting(7)], on.PATIENT);
    expect(await countOf(chain)).toBe(7n);
  });

  test("needs two for absence as well", async () => {
    const lacks = { eth_getTransactionReceipt: null };
    await failure(receiptBy(has, lacks), DISAGREE);
    expect(await receiptBy(has, lacks, lacks)).toBeNull();
    expect(await receiptBy(has, lacks, has)).toEqual(on.RECEIPT);
  });

  test("of a block takes neither of two, and is not told another by one", async () => {
    const blockBy = async (...blocks: Answer[]) =>
      (await chainOf(blocks.map((one) => ({ eth_getBlockByNumber: one })))).blockAt(5n, AGREED);
    const truth = block({ hash: HASH });
    for (const lie of [block({ hash: OTHER_HASH }), null]) {
      await failure(blockBy(truth, lie), DISAGREE);
      expect(await blockBy(lie, truth, truth)).toMatchObject({ hash: HASH });
    }
  });

  test.each([
    ["status", { status: "0x0" }, {}],
    ["event", { logs: [on.log({ data: `0x${"2b".padStart(64, "0")}` })] }, {}],
    ["block", { blockHash: OTHER_HASH }, { hash: OTHER_HASH }],
    ["height", { blockNumber: "0x6" }, { number: "0x6" }],
  ])("of two receipts that differ in their %s takes neither", async (_what, change, own) => {
    const other = { eth_getTransactionReceipt: receipt(change), eth_getBlockByNumber: block(own) };
    await failure(receiptBy(has, other), DISAGREE);
  });

  test("believes two that the contract is not there, and not one", async () => {
    const without = { eth_call: "0x", eth_getCode: "0x" };
    const recordBy = async (other: Script) =>
      (await chainOf([without, other])).recordsOf([txIdOf("a")], "latest", AGREED);
    await failure(recordBy(without), { code: "NO_CONTRACT", retryable: true });
    await failure(recordBy({ eth_call: on.recordsAnswer(null) }), DISAGREE);
  });
});

describe("an agreed final block", () => {
  const FINALIZED = { kind: "finalized" } as const;
  /** An endpoint with a chain up to a final block; "f" is a branch of its own. */
  const upTo = (final: number | null, branch = ""): Script => ({
    eth_getBlockByNumber: ({ params: [which] }) => {
      const number = which === "finalized" ? final : Number(which);
      return number === null || Number.isNaN(number) ? null : on.blockAt(number, branch);
    },
  });
  const finalOf = async (scripts: readonly Script[]) =>
    (await chainOf(scripts, on.PATIENT)).finalizedHead(FINALIZED, AGREED);

  test.each([
    ["the lower of two when the second lags", [upTo(12), upTo(9)], 9],
    ["the lower of two when the first lags", [upTo(9), upTo(12)], 9],
    ["that of two in step", [upTo(9), upTo(9)], 9],
    ["not held back by one that is stuck", [upTo(3), upTo(12), upTo(11)], 11],
    ["not led astray by one on another branch", [upTo(50, "f"), upTo(12), upTo(11)], 11],
    ["that of two, though a third has none", [upTo(null), upTo(9), upTo(9)], 9],
    ["not held up by a silent third", [upTo(9), on.SILENT, upTo(9)], 9],
  ])("is %s", async (_law, scripts, number) => {
    const { hash } = on.blockAt(number);
    expect(await finalOf(scripts)).toMatchObject({ number: BigInt(number), hash });
  });

  test("is unknown when the other is on another branch, has none or is dead, and missing when two have none", async () => {
    for (const other of [upTo(7, "f"), upTo(9, "f"), upTo(12, "f"), upTo(null), DEAD])
      await failure(finalOf([upTo(9), other]), DISAGREE);
    expect(await finalOf([upTo(null), upTo(null)])).toBeNull();
  });

  test("sets aside who has another block at its height", async () => {
    const chain = await chainOf([upTo(9), upTo(9, "f"), upTo(9)]);
    expect((await chain.finalizedHead(FINALIZED, AGREED))?.number).toBe(9n);
    expect(chain.troubles).toEqual([`${chain.at(1).host} disagreed`]);
  });
});

describe("the nonce floor", () => {
  const at = (latest: number, pending = latest): Script => ({
    eth_getTransactionCount: ({ params }) => hex(params[1] === "latest" ? latest : pending),
  });
  const floorBy = async (...scripts: Script[]) => (await chainOf(scripts)).nonceFloor(CONTRACT);
  const FAR = Number.MAX_SAFE_INTEGER - 1;

  test.each([
    ["is one endpoint's word", [at(7, 9)], 9n],
    ["is the chain's count where a pool has forgotten", [at(6, 5)], 6n],
    ["is the highest count of two, pools included", [at(7, 10), at(7, 9), at(6)], 9n],
    ["counts a nonce that one has mined and another has pooled", [at(9), at(7, 9), at(6)], 9n],
    ["is that of those that answer", [DEAD, at(5, 9), at(6, 8)], 8n],
    ["is not raised by one of two", [at(12), at(7)], 7n],
    ["is not raised by one of three", [at(7), at(7), at(8)], 7n],
    ["is not raised by an implausible count", [at(FAR), at(7), at(7)], 7n],
    ["is not raised by one pool", [at(7, FAR), at(7)], 7n],
    ["is not raised by one while a third is busy", [at(40), at(4), BUSY], 4n],
    ["is raised by two pools no further than a gap is filled", [at(7, FAR), at(7, FAR)], 71n],
    ["is not taken back by one that has forgotten everything", [at(0), at(7), at(7)], 7n],
  ])("%s", async (_law, scripts, floor) => {
    expect(await floorBy(...scripts)).toBe(floor);
  });

  test("is that of the newest block where an endpoint has no pending counts", async () => {
    const eth_getTransactionCount: Answer = ({ params }) =>
      params[1] === "latest" ? "0x7" : refusal("invalid block tag", -32_602);
    expect(await floorBy({ eth_getTransactionCount })).toBe(7n);
  });

  test("is unknown when nobody answers, and not taken from an impossible count", async () => {
    await failure(floorBy(DEAD), on.UNREACHABLE);
    await failure(floorBy({ eth_getTransactionCount: `0x${"f".repeat(16)}` }), on.NONSENSE);
  });

  test("needs two endpoints that answer where two are configured: one alone could put it out of reach", async () => {
    await failure(floorBy(at(FAR), BUSY), DISAGREE, "HTTP 429");
    await failure(floorBy(BUSY, at(FAR), BUSY), DISAGREE, "HTTP 429");
  });
});

describe("endpoint reports", () => {
  const healthy = { ...counting(4), eth_getBalance: "0x7" };

  test("tell of each endpoint what it says, and why it can't be used", async () => {
    const odd = [DEAD, { eth_chainId: "0x1" }, { ...healthy, eth_getCode: "0x" }, counting(4)];
    const chain = await chainOf([healthy, ...odd]);
    const reports = await chain.endpointReports(CONTRACT, on.LATEST);
    expect(reports.map(({ endpoint }) => endpoint)).toEqual(chain.servers.map(({ host }) => host));
    const said = { countLatest: 4n, countPending: 4n, balanceWei: 7n };
    const silent = { head: null, finalized: null, countLatest: null, balanceWei: null };
    expect(reports).toMatchObject([
      { problem: null, head: { number: 5n }, finalized: { number: 5n }, ...said },
      { problem: "HTTP 503", latencyMs: null, ...silent },
      { problem: expect.stringContaining("chain 1337 was expected"), ...silent },
      { problem: expect.stringContaining("no code at"), head: { number: 5n }, ...said },
      { problem: "Method not found", head: { number: 5n }, countLatest: 4n, balanceWei: null },
    ]);
  });

  test("tell who was outvoted, though it answers", async () => {
    const chain = await chainOf([healthy, { ...healthy, ...counting(9) }, healthy]);
    expect(await countOf(chain)).toBe(4n);
    const problems = [null, expect.stringContaining("disagreed (1 times)"), null];
    await expect
      .poll(() => chain.endpointReports(CONTRACT, on.LATEST))
      .toMatchObject(problems.map((problem) => ({ problem })));
    // It is read from last now.
    expect(await chain.transactionCount(CONTRACT, 5n)).toBe(4n);
  });
});
