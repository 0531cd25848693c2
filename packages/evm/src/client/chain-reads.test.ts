import { txIdOf, valueOf } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { type Answer, refusal, type Script } from "../testing/scripted-rpc.ts";
import * as on from "../testing/scripted-chain.ts";

const { AGREED, BLOCK_HASH, block, CONTRACT, chainOf, failure, HASH, log, NONSENSE, receipt } = on;
const TX = txIdOf("a");

describe("a receipt", () => {
  const receiptBy = async (answer: Answer, script: Script = {}) =>
    (await chainOf([{ eth_getTransactionReceipt: answer, ...script }])).receipt(HASH);
  const foreign = log({ address: on.OTHER, topics: null, transactionHash: "?" });
  const bare = log({ blockNumber: undefined, transactionHash: undefined, logIndex: undefined });

  test.each([
    ["the usual fields", {}],
    ["leading zeros", { status: "0x01", blockNumber: "0x0005", gasUsed: "0x05208" }],
    ["plain numbers", { status: 1, blockNumber: 5, gasUsed: 21_000 }],
    ["capitals", { blockHash: BLOCK_HASH.toUpperCase(), transactionHash: HASH.toUpperCase() }],
    ["no status, where an event shows it", { status: undefined }],
    ["fields of this chain only", { type: "0x7e", l1Fee: "12", l1GasPrice: null, root: "0x" }],
    ["an empty contract address", { contractAddress: "" }],
    ["logs of the chain itself", { logs: [foreign, log(), "noise"] }],
    ["logs without what the receipt says", { logs: [bare] }],
  ])("with %s is given with the contract's events", async (_name, changes) => {
    expect(await receiptBy(receipt(changes))).toEqual(on.RECEIPT);
  });

  test("shows no event of another contract, and none for null", async () => {
    for (const logs of [[log({ address: on.OTHER })], null])
      expect(await receiptBy(receipt({ logs }))).toEqual({ ...on.RECEIPT, events: [] });
  });

  test("of a block that is not canonical, or at a height that the chain no longer has, is none", async () => {
    expect(await receiptBy(receipt({ blockHash: `0x${"ee".repeat(32)}` }))).toBeNull();
    expect(await receiptBy(receipt(), { eth_getBlockByNumber: null })).toBeNull();
  });

  test.each<[string, Answer]>([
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
    await failure(receiptBy(answer), NONSENSE);
  });

  test("above the endpoint's own head is not believed, and the endpoint is set aside", async () => {
    const receiptIn = (blockNumber: string): Script => ({
      eth_getTransactionReceipt: receipt({ blockNumber }),
      eth_getBlockByNumber: ({ params: [at] }) => block(at === "latest" ? {} : { number: at }),
    });
    const far = receiptIn("0xe8d4a51000");
    for (const liar of [far, receiptIn("0x6")])
      await failure(receiptBy(null, liar), NONSENSE, "the endpoint's own head is block 5");
    expect(await receiptBy(null, receiptIn("0x5"))).toEqual(on.RECEIPT);
    const chain = await chainOf([far, { eth_getTransactionReceipt: null }]);
    expect(await chain.receipt(HASH)).toBeNull();
    expect(chain.troubles).toEqual([`${chain.at(0).host} failed`]);
    const asked = chain.at(0).seen.length;
    expect(await chain.receipt(HASH)).toBeNull();
    expect(chain.at(0).seen).toHaveLength(asked);
  });

  test("that an endpoint can't tell yet is none yet, is asked of the others, and is never absent for good", async () => {
    const indexing = { eth_getTransactionReceipt: refusal("transaction indexing is in progress") };
    const chain = await chainOf([indexing, indexing]);
    expect(await chain.receipt(HASH)).toBeNull();
    await failure(chain.receipt(HASH, AGREED), on.DISAGREE);
    await failure((await chainOf([indexing])).receipt(HASH, AGREED), NONSENSE);
    const helped = await chainOf([indexing, { eth_getTransactionReceipt: receipt() }]);
    expect(await helped.receipt(HASH)).toEqual(on.RECEIPT);
  });
});

describe("a block", () => {
  const chainWith = (answer: Answer) => chainOf([{ eth_getBlockByNumber: answer }]);

  test("at another height than asked for is refused", async () => {
    await failure((await chainWith(block({ number: "0x6" }))).blockAt(5n), NONSENSE);
  });

  test("without a base fee is read at its height, but as the head the chain lacks EIP-1559", async () => {
    const chain = await chainWith(block({ baseFeePerGas: undefined }));
    expect(await chain.blockAt(5n)).toMatchObject({ number: 5n, baseFeePerGasWei: 0n });
    for (const call of ["head", "suggestFees", "start"] as const)
      await failure(chain[call](), { code: "WRONG_CHAIN", retryable: false }, "lacks EIP-1559");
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
    const chain = await chainWith(({ params: [at] }) =>
      at === "latest" ? block() : refusal(at === "0x0" ? "Unknown block" : message, -39_001),
    );
    expect(await chain.finalizedHead({ kind: "finalized" })).toBeNull();
    expect(await chain.finalizedHead({ kind: "safe" })).toBeNull();
    expect(await chain.finalizedHead({ kind: "confirmations", blocks: 5 })).toBeNull();
    expect(await chain.finalizedHead({ kind: "confirmations", blocks: 6 })).toBeNull();
  });

  test("that is final is not the first one, which some chains name for ever", async () => {
    const chain = await chainWith(block({ number: "0x0" }));
    expect(await chain.finalizedHead({ kind: "finalized" })).toBeNull();
    expect(await chain.finalizedHead(on.LATEST)).not.toBeNull();
  });

  test.each(["request rate limited", "Your plan has expired", "Internal error"])(
    "that is final is not absent because an endpoint answers %j for every block",
    async (message) => {
      const chain = await chainWith(refusal(message, -32_603));
      await failure(chain.finalizedHead({ kind: "safe" }), NONSENSE, message);
    },
  );
});

describe("the contract's state", () => {
  test("is never taken as absent from an empty answer at the head, only before the deployment", async () => {
    const chain = await chainOf([{ eth_call: "0x", eth_getCode: "0x" }]);
    const { epoch } = on.CLUSTER.set;
    const missing = { code: "NO_CONTRACT", retryable: true } as const;
    await failure(chain.recordsOf([TX], "latest"), missing);
    await failure(chain.charterInForce("latest"), missing);
    await failure(chain.charterAt(epoch, "latest"), missing);
    expect(await chain.recordsOf([TX], 3n)).toEqual([null]);
    expect(await chain.charterInForce(3n)).toBeNull();
    expect(await chain.charterAt(epoch, 3n)).toBeNull();
  });

  test("is asked for at exactly the height given", async () => {
    const chain = await chainOf([{ eth_call: on.recordsAnswer(null) }]);
    expect(await chain.recordsOf([TX], 255n)).toEqual([null]);
    expect(chain.at(0).seen.at(-1)?.params[1]).toBe("0xff");
  });

  test("is not read from an answer of the wrong length, nor a charter from zeros", async () => {
    await failure((await chainOf([{ eth_call: "0x01" }])).recordsOf([TX], "latest"), NONSENSE);
    const zeros = await chainOf([{ eth_call: `0x${"00".repeat(96)}` }]);
    await failure(zeros.charterInForce("latest"), NONSENSE);
  });

  test("may name a block above the head: in a contract that may be the number of the chain below", async () => {
    const record = { value: valueOf(42n), blockNumber: 25_000_000n };
    const chain = await chainOf([{ eth_call: on.recordsAnswer(null, record) }]);
    for (const at of ["latest", 5n] as const)
      expect(await chain.recordsOf([TX, TX], at)).toEqual([null, record]);
  });
});

describe("the state of an old block", () => {
  const gone = refusal("missing trie node 0x12 (path ) state is not available");
  const pruned = { eth_getTransactionCount: gone, eth_call: gone };
  const PRUNED = { code: "STATE_PRUNED", retryable: false } as const;

  const internal = { eth_getTransactionCount: "0x0", eth_call: refusal("Internal error", -32_603) };
  const CLIENTS = [
    ["geth", pruned],
    ["Besu", { ...internal, eth_getCode: null }],
  ] as const;

  test.each(CLIENTS)("that no endpoint has is pruned: %s", async (_client, script) => {
    const chain = await chainOf([script, script]);
    for (const agreed of [false, true]) {
      await failure(chain.transactionCount(CONTRACT, 1n, { agreed }), PRUNED);
      await failure(chain.recordsOf([TX], 1n, { agreed }), PRUNED);
      await failure(chain.charterInForce(1n, { agreed }), PRUNED);
    }
  });

  test("is not called pruned for an unused account or another internal error", async () => {
    const chain = await chainOf([{ ...internal, eth_getCode: "0x" }]);
    expect(await chain.transactionCount(CONTRACT, 1n)).toBe(0n);
    await failure(chain.recordsOf([TX], 1n), NONSENSE);
  });

  test.each(CLIENTS)("is read from another endpoint that has it: %s", async (_client, script) => {
    const kept = { eth_getTransactionCount: "0x7", eth_call: on.recordsAnswer(null) };
    const chain = await chainOf([script, kept]);
    expect(await chain.transactionCount(CONTRACT, 1n)).toBe(7n);
    expect(await chain.recordsOf([TX], 1n)).toEqual([null]);
    // One alone can't agree with itself.
    await failure(chain.transactionCount(CONTRACT, 1n, AGREED), PRUNED);
  });
});
