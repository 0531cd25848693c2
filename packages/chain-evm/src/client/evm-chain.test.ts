import { AssertionError } from "@quorate/core";
import { testCluster } from "@quorate/testkit";
import { encodeErrorResult, hexToBytes, keccak256 } from "viem";
import { describe, expect, test } from "vitest";
import { recorderAbi } from "../recorder/recorder.generated.ts";
import {
  BLOCK_HASH,
  block,
  CLUSTER,
  CONTRACT,
  chainOf,
  delivery,
  failure,
  HASH,
  log,
  OTHER,
  receipt,
  recordsAnswer,
  serve,
} from "../testing/scripted-chain.ts";
import { mergeOutcomes } from "../rpc/send-raw.ts";
import { item, items, type Scripted, systemClock } from "../testing/test-world.ts";

const RAW = hexToBytes("0x02c0");
const RAW_HASH = keccak256(RAW);

describe("a receipt", () => {
  test("is given with the contract's events when its block is canonical", async () => {
    const chain = chainOf([await serve({ eth_getTransactionReceipt: receipt() })]);
    expect(await chain.receipt(HASH)).toEqual({
      hash: HASH,
      status: "success",
      blockNumber: 5n,
      blockHash: BLOCK_HASH,
      gasUsed: 21_000n,
      events: [{ kind: "recorded", key: HASH, value: 42n }],
    });
  });

  test("of a block that is not canonical any more is no receipt", async () => {
    const orphaned = receipt({ blockHash: `0x${"ee".repeat(32)}` });
    const chain = chainOf([await serve({ eth_getTransactionReceipt: orphaned })]);
    expect(await chain.receipt(HASH)).toBeNull();
  });

  test("at a height that the chain no longer has is no receipt", async () => {
    const chain = chainOf([
      await serve({ eth_getTransactionReceipt: receipt(), eth_getBlockByNumber: null }),
    ]);
    expect(await chain.receipt(HASH)).toBeNull();
  });

  test("shows no event of another contract", async () => {
    const foreign = receipt({ logs: [log({ address: OTHER })] });
    const chain = chainOf([await serve({ eth_getTransactionReceipt: foreign })]);
    expect((await chain.receipt(HASH))?.events).toEqual([]);
  });

  test.each([
    ["of another transaction", receipt({ transactionHash: BLOCK_HASH })],
    ["with another transaction's log", receipt({ logs: [log({ transactionHash: BLOCK_HASH })] })],
    ["without a status, or an event that shows it", receipt({ status: null, logs: [] })],
    ["with a status of 2", receipt({ status: "0x2" })],
    ["with a block number without 0x", receipt({ blockNumber: "5" })],
    ["with a fraction of a block", receipt({ blockNumber: 5.5 })],
    ["with a short block hash", receipt({ blockHash: "0xbb" })],
    ["without logs", receipt({ logs: undefined })],
    ["with a value beyond 64 bits", receipt({ logs: [log({ data: `0x${"ff".repeat(32)}` })] })],
    ["with a cut-off event", receipt({ logs: [log({ data: "0x2a" })] })],
    ["that is a text", "yes"],
  ])("%s is refused as nonsense", async (_name, answer) => {
    const chain = chainOf([await serve({ eth_getTransactionReceipt: answer })]);
    expect(await failure(chain.receipt(HASH))).toMatchObject({
      code: "RPC_ERROR",
      retryable: true,
    });
  });
});

describe("a block", () => {
  test("at another height than asked for is refused", async () => {
    const chain = chainOf([await serve({ eth_getBlockByNumber: block({ number: "0x6" }) })]);
    expect((await failure(chain.blockAt(5n))).code).toBe("RPC_ERROR");
  });

  test("without a base fee is refused: the chain lacks EIP-1559", async () => {
    const old = block({ baseFeePerGas: undefined });
    const chain = chainOf([await serve({ eth_getBlockByNumber: old })]);
    for (const call of [() => chain.head(), () => chain.suggestFees(), () => chain.start()])
      expect(await failure(call())).toMatchObject({
        code: "WRONG_CHAIN",
        retryable: false,
        message: expect.stringContaining("lacks EIP-1559"),
      });
  });

  test.each([
    "Unknown block",
    "finalized block not found",
    "'finalized' tag not supported on pre-merge network",
    "invalid argument 0: hex string without 0x prefix",
    'strconv.ParseUint: parsing "finalized": invalid syntax',
    "finalized is not a supported commitment level",
    "Internal error",
  ])("that is final is null while the endpoint says %j", async (message) => {
    const server = await serve({}, (method, params) =>
      method === "eth_getBlockByNumber" && params[0] !== "latest"
        ? { error: { code: -39_001, message: params[0] === "0x0" ? "Unknown block" : message } }
        : null,
    );
    const chain = chainOf([server]);
    expect(await chain.finalizedHead({ kind: "finalized" })).toBeNull();
    expect(await chain.finalizedHead({ kind: "safe" })).toBeNull();
    expect(await chain.finalizedHead({ kind: "confirmations", blocks: 5 })).toBeNull();
    expect(await chain.finalizedHead({ kind: "confirmations", blocks: 6 })).toBeNull();
  });

  test("that is final is not the first one, which some chains name for ever", async () => {
    const chain = chainOf([await serve({ eth_getBlockByNumber: block({ number: "0x0" }) })]);
    expect(await chain.finalizedHead({ kind: "finalized" })).toBeNull();
    expect(await chain.finalizedHead({ kind: "confirmations", blocks: 0 })).not.toBeNull();
  });

  test.each(["request rate limited", "Your plan has expired", "Internal error"])(
    "that is final is not absent because an endpoint answers %j to everything else too",
    async (message) => {
      let isWell = true;
      const server = await serve({}, () => (isWell ? null : { error: { code: -32_603, message } }));
      const chain = chainOf([server]);
      await chain.head();
      isWell = false;
      expect(await failure(chain.finalizedHead({ kind: "safe" }))).toMatchObject({
        code: "RPC_ERROR",
        message: expect.stringContaining(message),
      });
    },
  );
});

describe("a record", () => {
  test("is never taken as absent from an empty answer at the head", async () => {
    const chain = chainOf([await serve({ eth_call: "0x", eth_getCode: "0x" })]);
    const error = await failure(chain.recordsOf([item("a", 1n).txId], "latest"));
    expect(error).toMatchObject({ code: "NO_CONTRACT", retryable: true });
  });

  test("is absent at a height before the contract was there", async () => {
    const chain = chainOf([await serve({ eth_call: "0x", eth_getCode: "0x" })]);
    expect(await chain.recordsOf([item("a", 1n).txId], 3n)).toEqual([null]);
  });

  test("is asked for at exactly the height given", async () => {
    const server = await serve({ eth_call: recordsAnswer(null) });
    expect(await chainOf([server]).recordsOf([item("a", 1n).txId], 255n)).toEqual([null]);
    expect(server.seen.at(-1)?.params[1]).toBe("0xff");
  });

  test("is not read from an answer of the wrong length", async () => {
    const chain = chainOf([await serve({ eth_call: "0x01" })]);
    expect((await failure(chain.recordsOf([item("a", 1n).txId], "latest"))).code).toBe("RPC_ERROR");
  });
});

describe("a charter", () => {
  test("is never taken as absent from an empty answer at the head", async () => {
    const chain = chainOf([await serve({ eth_call: "0x", eth_getCode: "0x" })]);
    const { epoch } = CLUSTER.set;
    const reads = [chain.charterInForce("latest"), chain.charterAt(epoch, "latest")].map(failure);
    for (const { code } of await Promise.all(reads)) expect(code).toBe("NO_CONTRACT");
    expect(await chain.charterInForce(3n)).toBeNull();
    expect(await chain.charterAt(epoch, 3n)).toBeNull();
  });

  test("in force is not read from zeros: a contract always has one", async () => {
    const chain = chainOf([await serve({ eth_call: `0x${"00".repeat(96)}` })]);
    expect((await failure(chain.charterInForce("latest"))).code).toBe("RPC_ERROR");
  });
});

describe("endpoints", () => {
  test("are asked in order, and a broken one is tried last afterwards", async () => {
    const broken = await serve({}, () => ({ status: 503, text: "" }));
    const good = await serve({});
    const chain = chainOf([broken, good]);
    expect((await chain.head()).number).toBe(5n);
    const asked = broken.seen.length;
    await chain.head();
    expect(broken.seen).toHaveLength(asked);
  });

  test("that come back are asked again after their time aside", async () => {
    let down = true;
    const first = await serve({}, () => (down ? { status: 503, text: "" } : null));
    const second = await serve({});
    const chain = chainOf([first, second], { unhealthyMs: 0 });
    await chain.head();
    down = false;
    const asked = second.seen.length;
    await chain.head();
    expect(second.seen).toHaveLength(asked);
  });

  test("on another chain are not read from, even when they come up late", async () => {
    let down = true;
    const wrong = await serve({ eth_chainId: "0x1", eth_getBalance: "0x63" }, () =>
      down ? { status: 503, text: "" } : null,
    );
    const right = await serve({ eth_getBalance: "0x7" });
    const chain = chainOf([wrong, right], { unhealthyMs: 0 });
    await chain.start();
    down = false;
    expect(await chain.balanceWei(CONTRACT)).toBe(7n);
    expect(wrong.seen.map(({ method }) => method)).not.toContain("eth_getBalance");
  });

  test("that answer nonsense count as broken", async () => {
    const chain = chainOf([
      await serve({ eth_getBalance: "lots" }),
      await serve({ eth_getBalance: "0x7" }),
    ]);
    expect(await chain.balanceWei(CONTRACT)).toBe(7n);
  });

  test("that all fail are all named", async () => {
    const servers = [
      await serve({}, () => ({ status: 503, text: "" })),
      await serve({}, () => ({ status: 500, text: "" })),
    ];
    const error = await failure(chainOf(servers).head());
    expect(error).toMatchObject({ code: "RPC_UNREACHABLE", retryable: true });
    for (const { url } of servers) expect(error.message).toContain(new URL(url).host);
  });
});

describe("a send", () => {
  const refused = (message: string): Scripted => ({ error: { code: -32_000, message } });

  test("goes to every endpoint, and one that takes it is enough", async () => {
    const servers = [
      await serve({}, () => refused("nonce too low")),
      await serve({ eth_sendRawTransaction: RAW_HASH }),
    ];
    const outcome = await chainOf(servers).send(RAW);
    expect(outcome.kind).toBe("accepted");
    await expect.poll(() => servers.map(({ seen }) => seen.length)).toEqual([1, 1]);
    expect(servers[0]?.seen[0]?.params).toEqual(["0x02c0"]);
  });

  test("does not wait for a silent endpoint once another took it", async () => {
    const chain = chainOf(
      [await serve({}, () => ({ hang: true })), await serve({ eth_sendRawTransaction: RAW_HASH })],
      // The test's own deadline is shorter: waiting for this one would fail it.
      { timeoutMs: 600_000 },
    );
    expect((await chain.send(RAW)).kind).toBe("accepted");
    await chain.stop();
  });

  test("tells what an endpoint said, though another was silent", async () => {
    const chain = chainOf(
      [
        await serve({}, () => ({ hang: true })),
        await serve({}, () => refused("replacement transaction underpriced")),
      ],
      { timeoutMs: 1_000 },
    );
    const outcome = await chain.send(RAW);
    expect(outcome.kind).toBe("underpriced");
    expect(outcome.detail).toContain("replacement transaction underpriced");
  });

  test("is not accepted when the endpoint answers another hash", async () => {
    const chain = chainOf([await serve({ eth_sendRawTransaction: HASH })]);
    expect((await chain.send(RAW)).kind).toBe("unknown");
  });

  test("keeps its detail short", async () => {
    const chain = chainOf([await serve({}, () => refused("x".repeat(5_000)))]);
    const outcome = await chain.send(RAW);
    expect(outcome.kind).toBe("unknown");
    expect(outcome.detail.length).toBeLessThanOrEqual(300);
  });

  test("ends with the signal's reason when aborted on the way", async () => {
    const arrived = Promise.withResolvers<void>();
    const server = await serve({}, () => {
      arrived.resolve();
      return { hang: true };
    });
    const controller = new AbortController();
    const sending = chainOf([server]).send(RAW, { signal: controller.signal });
    await arrived.promise;
    const reason = new Error("lease lost");
    controller.abort(reason);
    await expect(sending).rejects.toBe(reason);
  });

  test("has one outcome for many: the best news, then the most telling", () => {
    const merged = (...kinds: readonly Parameters<typeof mergeOutcomes>[0][number]["kind"][]) =>
      mergeOutcomes(kinds.map((kind) => ({ kind, detail: kind }))).kind;
    expect(merged("nonce-too-low", "already-known")).toBe("already-known");
    expect(merged("already-known", "accepted")).toBe("accepted");
    expect(merged("unreachable", "nonce-too-low", "unknown")).toBe("nonce-too-low");
    expect(merged("unreachable", "unknown")).toBe("unknown");
    expect(merged("unreachable")).toBe("unreachable");
  });
});

describe("gas and fees", () => {
  test("leave headroom above the estimate", async () => {
    const chain = chainOf([await serve({ eth_estimateGas: "0xf4240" })]);
    const { gasLimit } = await chain.simulateDelivery(CONTRACT, delivery(items("g", 2)));
    expect(gasLimit).toBe(1_220_000n);
  });

  test("cover a batch of fresh keys even when all were duplicates as it was simulated", async () => {
    const chain = chainOf([await serve({ eth_estimateGas: "0xc350" })]);
    const { gasLimit } = await chain.simulateDelivery(CONTRACT, delivery(items("g", 100)));
    expect(gasLimit).toBeGreaterThan(100n * 25_200n + 21_000n);
  });

  test("fail without a retry when the contract refuses, and name its error", async () => {
    const data = encodeErrorResult({
      abi: recorderAbi,
      errorName: "TooFewSignatures",
      args: [2n, 3n],
    });
    for (const shape of [data, { data }, `Reverted ${data}`]) {
      const server = await serve({}, (method) =>
        method === "eth_estimateGas"
          ? { error: { code: -32_000, message: "execution reverted", data: shape } }
          : null,
      );
      const error = await failure(
        chainOf([server]).simulateDelivery(CONTRACT, delivery(items("g", 1))),
      );
      expect(error).toMatchObject({ code: "REVERTED", retryable: false });
      expect(error.message).toContain("TooFewSignatures(2, 3)");
    }
  });

  test("come from the floor when the endpoint has no tip to suggest", async () => {
    const chain = chainOf([await serve({})], { feePolicy: { minPriorityFeeWei: 9n } });
    expect(await chain.suggestFees()).toEqual({
      maxFeePerGasWei: 23n,
      maxPriorityFeePerGasWei: 9n,
    });
  });

  test("are not asked for an impossible batch", async () => {
    const chain = chainOf([await serve({})]);
    const { certificate } = delivery(items("g", 1));
    const charter = testCluster({ trustees: 3, threshold: 2 }).set;
    const foreign = { certificate, charter };
    for (const impossible of [delivery([]), delivery(items("g", 201)), foreign])
      await expect(chain.simulateDelivery(CONTRACT, impossible)).rejects.toThrow(AssertionError);
  });
});

describe("watching heads", () => {
  test("calls back once per head, never twice at a time, and outlasts a failing endpoint", async () => {
    const script = [
      block({ number: "0x1", hash: `0x${"01".repeat(32)}` }),
      block({ number: "0x1", hash: `0x${"01".repeat(32)}` }),
      null,
      // The same height after a reorg: another hash is another head.
      block({ number: "0x1", hash: `0x${"02".repeat(32)}` }),
      block({ number: "0x2", hash: `0x${"03".repeat(32)}` }),
    ];
    let at = 0;
    const server = await serve({}, (method) => {
      if (method !== "eth_getBlockByNumber") return null;
      const answer = script[Math.min(at++, script.length - 1)];
      return answer === null ? { status: 500, text: "" } : { result: answer };
    });
    const chain = chainOf([server], { headPollIntervalMs: 1, unhealthyMs: 0 });
    const controller = new AbortController();
    const heads: string[] = [];
    let inside = 0;
    await chain.watchHeads(
      async (head) => {
        expect(++inside).toBe(1);
        await systemClock.sleep(5);
        inside--;
        heads.push(`${head.number}:${head.hash.slice(2, 4)}`);
        if (head.number === 2n) controller.abort();
      },
      { signal: controller.signal },
    );
    expect(heads).toEqual(["1:01", "1:02", "2:03"]);
  });

  test("ends when the chain is stopped", async () => {
    const chain = chainOf([await serve({})], { headPollIntervalMs: 600_000 });
    const first = Promise.withResolvers<void>();
    const watching = chain.watchHeads(() => first.resolve(), {});
    await first.promise;
    await chain.stop();
    await watching;
  });

  test("passes on what the callback throws", async () => {
    const chain = chainOf([await serve({})]);
    const bug = new Error("bug in the caller");
    await expect(
      chain.watchHeads(() => {
        throw bug;
      }, {}),
    ).rejects.toBe(bug);
  });
});
