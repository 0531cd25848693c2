import { describe, expect, test } from "vitest";

import {
  BLOCK_HASH,
  block,
  CONTRACT,
  chainOf,
  failure,
  HASH,
  log,
  OTHER,
  receipt,
  recordsAnswer,
  serve,
} from "../testing/scripted-chain.ts";
import { item } from "../testing/test-world.ts";

describe("what an endpoint writes in its own way", () => {
  const same = {
    hash: HASH,
    status: "success",
    blockNumber: 5n,
    blockHash: BLOCK_HASH,
    gasUsed: 21_000n,
    events: [{ kind: "recorded", key: HASH, value: 42n }],
  };
  const foreign = log({ address: OTHER, topics: null, transactionHash: "?" });
  test.each([
    [
      "quantities with leading zeros",
      { status: "0x01", blockNumber: "0x0005", gasUsed: "0x05208" },
    ],
    ["plain numbers", { status: 1, blockNumber: 5, gasUsed: 21_000 }],
    [
      "upper-case hex",
      { blockHash: BLOCK_HASH.toUpperCase(), transactionHash: HASH.toUpperCase() },
    ],
    ["no status, where an event shows it", { status: undefined }],
    [
      "fields that only this chain has",
      { type: "0x7e", l1Fee: "12", l1GasPrice: null, root: "0x" },
    ],
    ["an empty contract address", { contractAddress: "" }],
    ["logs of the chain itself", { logs: [foreign, log(), "noise"] }],
    [
      "logs without what the receipt says",
      { logs: [log({ blockNumber: undefined, transactionHash: undefined, logIndex: undefined })] },
    ],
  ])("a receipt with %s is read", async (_name, changes) => {
    const chain = chainOf([await serve({ eth_getTransactionReceipt: receipt(changes) })]);
    expect(await chain.receipt(HASH)).toEqual(same);
  });

  test("an endpoint without pending counts is asked for that of its newest block", async () => {
    const refused = { error: { code: -32_602, message: "invalid block tag" } };
    const server = await serve({}, (method, [, at]) => {
      if (method !== "eth_getTransactionCount") return null;
      return at === "latest" ? { result: "0x7" } : refused;
    });
    expect(await chainOf([server]).nonceFloor(CONTRACT)).toBe(7n);
  });

  test("a receipt with null for no logs is read", async () => {
    const chain = chainOf([await serve({ eth_getTransactionReceipt: receipt({ logs: null }) })]);
    expect(await chain.receipt(HASH)).toEqual({ ...same, events: [] });
  });

  test("a block from before EIP-1559 is read at its height", async () => {
    const old = block({ baseFeePerGas: undefined });
    const chain = chainOf([await serve({ eth_getBlockByNumber: old })]);
    expect(await chain.blockAt(5n)).toMatchObject({ number: 5n, baseFeePerGasWei: 0n });
  });
});

describe("a receipt that an endpoint can't tell yet", () => {
  test("is none yet, is asked of the others, and never counts as absent for good", async () => {
    const indexing = () =>
      serve({}, (method) =>
        method === "eth_getTransactionReceipt"
          ? { error: { code: -32_000, message: "transaction indexing is in progress" } }
          : null,
      );
    const chain = chainOf([await indexing(), await indexing()]);
    expect(await chain.receipt(HASH)).toBeNull();
    const failed = await failure(chain.receipt(HASH, { agreed: true }));
    expect(failed).toMatchObject({ code: "RPC_DISAGREE", retryable: true });
    const alone = chainOf([await indexing()]).receipt(HASH, { agreed: true });
    expect(await failure(alone)).toMatchObject({ code: "RPC_ERROR", retryable: true });
    const other = await serve({ eth_getTransactionReceipt: receipt() });
    expect(await chainOf([await indexing(), other]).receipt(HASH)).toMatchObject({
      blockNumber: 5n,
    });
  });
});

describe("the state of an old block", () => {
  const pruned = (): ReturnType<typeof serve> =>
    serve({}, (method, params) =>
      params.at(-1) === "0x1" && method !== "eth_getBlockByNumber"
        ? {
            error: {
              code: -32_000,
              message: "missing trie node 0x12 (path ) state is not available",
            },
          }
        : null,
    );
  const kept = (): ReturnType<typeof serve> =>
    serve({ eth_getTransactionCount: "0x7", eth_call: recordsAnswer(null) });
  const { txId } = item("old", 1n);

  test("that no endpoint has is said to be pruned, for a count and for a record", async () => {
    const chain = chainOf([await pruned(), await pruned()]);
    for (const agreed of [false, true])
      for (const read of [
        chain.transactionCount(CONTRACT, 1n, { agreed }),
        chain.recordsOf([txId], 1n, { agreed }),
      ])
        expect(await failure(read)).toMatchObject({ code: "STATE_PRUNED", retryable: false });
  });

  test("is read from another endpoint that has it", async () => {
    const chain = chainOf([await pruned(), await kept()]);
    expect(await chain.transactionCount(CONTRACT, 1n)).toBe(7n);
    expect(await chain.recordsOf([txId], 1n)).toEqual([null]);
    // One alone can't agree with itself.
    expect((await failure(chain.transactionCount(CONTRACT, 1n, { agreed: true }))).code).toBe(
      "STATE_PRUNED",
    );
  });
});
