import { readFileSync } from "node:fs";
import { deployRecorder, recorder256Abi, recorderAbi } from "@quorate/evm";
import { CHAIN_CLUSTER, deliveryOf } from "@quorate/testkit";
import {
  decodeErrorResult,
  encodeAbiParameters,
  encodeDeployData,
  encodeFunctionData,
  keccak256,
  pad,
  parseAbiParameters,
  parseEther,
  toHex,
} from "viem";
import { getBalance, readContract } from "viem/actions";
import { describe, expect, test } from "vitest";
import { evmCluster, useAnvilWorld } from "../../../../evm/src/testing/anvil-world.ts";
import { parts } from "../../../../evm/src/testing/test-world.ts";
import {
  attemptIdOf,
  keyOf,
  logHashOf,
  logKeyOf,
  questionIdOf,
  questionResultOf,
  resultOf,
  resultsOf,
  verifyResult,
} from "../../consumer/kit.ts";
import { payoutAbi } from "../setup/bridge.generated.ts";
import { deployBridge } from "../setup/deploy-bridge.ts";
import { openWallet } from "../setup/wallet.ts";
import { compileWithKit } from "../testing/compile-kit.ts";

const page = readFileSync(
  new URL("../../../../../docs/build/consumers.md", import.meta.url),
  "utf8",
);
const example = /```solidity\n([^]*?)```/.exec(page)[1].replaceAll('"quorate/', '"');

// Without the optimizer, as users' first builds are.
const built = compileWithKit(
  `import "contracts/IQuorateRecorder.sol";
  import "contracts/MockQuorateRecorder.sol";
  ${example}
  contract Probe {
    function resultOf(address recorder, string memory clusterId, string memory id) external view returns (bool, uint256) {
      return Quorate.resultOf(recorder, clusterId, id);
    }
    function encode(Quorate.Route memory route, Quorate.Log memory log, uint256 attempt) external pure returns (string memory id, bytes32, bytes32) {
      id = Quorate.attemptIdOf(Quorate.logKeyOf(route, log), attempt);
      return (id, Quorate.keyOf("dev", id), Quorate.logHashOf(route, log));
    }
  }
  contract QuestionProbe {
    Quorate.SpentKeys private spent;
    function idOf(string memory name, uint256 attempt) external pure returns (string memory) {
      return QuorateQuestions.idOf(name, attempt);
    }
    function resultOf(address recorder, string memory clusterId, string memory name, uint256 attempt) external view returns (bool, uint256) {
      return QuorateQuestions.resultOf(recorder, clusterId, name, attempt);
    }
    function resultOf(address recorder, string memory clusterId, string memory name) external view returns (bool, uint256) {
      return QuorateQuestions.resultOf(recorder, clusterId, name);
    }
    function spend(address recorder, string memory clusterId, string memory name, uint256 value) external {
      QuorateQuestions.spendResult(spent, recorder, clusterId, name, value);
    }
    function spend(address recorder, string memory clusterId, string memory name, uint256 attempt, uint256 value) external {
      QuorateQuestions.spendResult(spent, recorder, clusterId, name, attempt, value);
    }
    function isSpent(string memory name) external view returns (bool) {
      return QuorateQuestions.isSpent(spent, name);
    }
  }
  contract CallsBack {
    bytes private data;
    bytes public answer;
    function prepare(bytes memory data_) external { data = data_; }
    receive() external payable { (, answer) = msg.sender.call(data); require(answer.length > 0); }
  }`,
  { optimize: false },
);

const world = await useAnvilWorld();
const { rpcUrl } = world.anvil;
const { clusterId } = world.cluster.set;
const account = (index) => ({ rpcUrl, privateKey: world.payer(index).privateKey });
const wallet = await openWallet(account(5));

async function deploy(name, args, value) {
  const { abi } = built[name];
  const { contractAddress: address } = await wallet.transact({
    data: encodeDeployData({ ...built[name], args }),
    value,
  });
  return {
    address,
    read: (functionName, ...args) =>
      readContract(wallet.client, { abi, address, functionName, args }),
    write: (functionName, ...args) =>
      wallet.transact({ to: address, data: encodeFunctionData({ abi, functionName, args }) }),
  };
}

const probe = await deploy("Probe");
const questions = await deploy("QuestionProbe");
const mockContract = await deploy("MockQuorateRecorder");
const narrow = {
  name: "the 64-bit recorder",
  recorder: world.recorder.address,
  valueMax: 2n ** 64n - 1n,
  record: (txId, value) => world.record([{ txId, value }]),
};
const wideCluster = evmCluster({ ...CHAIN_CLUSTER, valueBits: 256 });
const wideRecorder = await deployRecorder(world.payer(0), { first: wideCluster.set }, parts());
const wide = {
  name: "the 256-bit recorder",
  recorder: wideRecorder.address,
  valueMax: 2n ** 256n - 1n,
  record: (txId, value) => {
    const chain = world.connect({ contractAddress: wideRecorder.address });
    const data = chain.encodeDelivery(deliveryOf(wideCluster, [{ txId, value }], chain.domain));
    return wallet.transact({ to: wideRecorder.address, data });
  },
};
const mock = {
  name: "the mock",
  recorder: mockContract.address,
  valueMax: 2n ** 256n - 1n,
  record: (id, value) => mockContract.write("setResult", clusterId, id, value),
};

test.each([
  ["IQuorateRecorder", recorderAbi],
  ["IQuorateRecorder256", recorder256Abi],
])("%s declares only what its recorder has", (name, abi) => {
  const itemsOf = (items) =>
    items.map((item) =>
      JSON.stringify(item, [
        "type",
        "name",
        "inputs",
        "outputs",
        "components",
        "indexed",
        "stateMutability",
      ]),
    );
  expect(built[name].abi.length).toBeGreaterThan(3);
  for (const item of itemsOf(built[name].abi)) expect(itemsOf(abi)).toContain(item);
});

test("Solidity and TypeScript encode alike", async () => {
  for (const [i, attempt] of [
    1,
    9,
    10,
    99,
    100,
    1_234_567_890,
    Number.MAX_SAFE_INTEGER,
  ].entries()) {
    const word = (name) => keccak256(toHex(`${name} ${i}`));
    const route = {
      sourceChainId: attempt,
      source: word("source").slice(0, 42),
      destinationChainId: i + 2,
      consumer: word("consumer").slice(0, 42),
    };
    const topics = ["a", "b", "c", "d"].slice(i % 4).map(word);
    const log = {
      transactionHash: word("tx"),
      ordinal: i,
      topics,
      data: `0x${"c1".repeat(16 * i)}`,
    };
    const id = attemptIdOf(logKeyOf(route, log), attempt);
    expect(await probe.read("encode", route, log, attempt)).toEqual([
      id,
      keyOf("dev", id),
      logHashOf(route, log),
    ]);
  }
});

test("Solidity and TypeScript give a question the same 64 attempts", async () => {
  for (const [name, attempt] of [
    ["a", 1],
    ["a:1", 10],
    ["x".repeat(125), 64],
  ]) {
    expect(await questions.read("idOf", name, attempt)).toBe(`${name}:${attempt}`);
    expect(questionIdOf(name, attempt)).toBe(`${name}:${attempt}`);
  }
  for (const attempt of [0n, 65n, 2n ** 256n - 1n])
    await expect(questions.read("idOf", "a", attempt)).rejects.toThrow("InvalidAttempt");
});

describe.each([narrow, wide, mock])("reading $name", ({ recorder, record, valueMax }) => {
  const cluster = { rpc: rpcUrl, recorder, clusterId };

  test.each([0n, valueMax])("an id has no result, then %s for ever", async (value) => {
    const id = `id-${value}`;
    expect(await probe.read("resultOf", recorder, clusterId, id)).toEqual([false, 0n]);
    const { blockNumber } = await record(id, value);
    await record(id, 7n);
    expect(await probe.read("resultOf", recorder, clusterId, id)).toEqual([true, value]);
    expect(await resultOf(cluster, id, "latest")).toBe(value);
    expect(await resultOf(cluster, id, blockNumber - 1n)).toBeNull();
    expect(await resultOf(cluster, id, 0n)).toBeNull();
    expect(await resultOf(cluster, id, "finalized")).toBeNull();
  });

  test.each([
    [1, 0n],
    [64, valueMax],
  ])("a question has no result, then that of attempt %i", async (attempt, value) => {
    const name = `question-${attempt}`;
    const read = (number) => questions.read("resultOf", recorder, clusterId, name, number);
    // Neither id is one of its attempts.
    for (const id of [name, `${name}:65`]) await record(id, 7n);
    expect(await questionResultOf(cluster, name, "latest")).toBeNull();
    expect(await questions.read("resultOf", recorder, clusterId, name)).toEqual([false, 0n]);
    await record(`${name}:${attempt}`, value);
    expect(await questions.read("resultOf", recorder, clusterId, name)).toEqual([true, value]);
    expect(await questionResultOf(cluster, name, "latest")).toEqual({ attempt, value });
    expect(await questionResultOf(cluster, name, "finalized")).toBeNull();
    expect(await read(attempt)).toEqual([true, value]);
    expect(await read(2)).toEqual([false, 0n]);
  });

  test("many ids are answered in their order, also through a provider", async () => {
    await record("many-200", 5n);
    const ids = Array.from({ length: 202 }, (_, i) => `many-${i}`);
    expect(await resultsOf({ ...cluster, rpc: wallet.client }, ids, "latest")).toEqual(
      ids.map((id) => (id === "many-200" ? 5n : null)),
    );
  });
});

test("a wrong address or a missing block is an error, not a missing result", async () => {
  const cluster = { rpc: rpcUrl, recorder: world.payer(9).address, clusterId };
  for (const block of ["latest", "finalized"])
    await expect(resultOf(cluster, "a", block)).rejects.toThrow("there is no recorder at");
  await expect(resultOf(cluster, "a")).rejects.toThrow("block must be");
  await expect(probe.read("resultOf", cluster.recorder, clusterId, "a")).rejects.toThrow("revert");
});

test("a question's second record is an error, not a second answer", async () => {
  const cluster = { rpc: rpcUrl, recorder: mock.recorder, clusterId };
  await mock.record("twice:3", 1n);
  await mock.record("twice:1", 2n);
  await expect(questionResultOf(cluster, "twice", "latest")).rejects.toThrow("attempts 1, 3");
});

test("a contract takes the lowest recorded attempt, whichever came first", async () => {
  const args = [mock.recorder, clusterId, "lowest"];
  await mock.record("lowest:3", 30n);
  expect(await questions.read("resultOf", ...args)).toEqual([true, 30n]);
  await mock.record("lowest:2", 20n);
  await mock.record("lowest:4", 40n);
  expect(await questions.read("resultOf", ...args)).toEqual([true, 20n]);
  for (const value of [30n, 40n])
    await expect(questions.read("spend", ...args, value)).rejects.toThrow("WrongValue");
});

test("a name is spent once, with an attempt's number or without", async () => {
  const spend = (...rest) => questions.write("spend", mock.recorder, clusterId, ...rest);
  const tryToSpend = (...rest) => questions.read("spend", mock.recorder, clusterId, ...rest);
  for (const id of ["one:1", "one:2", "other:1", "other:2"]) await mock.record(id, 5n);
  await expect(tryToSpend("one", 3, 5n)).rejects.toThrow("NotRecorded");
  await expect(tryToSpend("one", 2, 6n)).rejects.toThrow("WrongValue");
  await spend("one", 2, 5n);
  await spend("other", 5n);
  for (const name of ["one", "other"])
    for (const attempt of [[], [1], [2]])
      await expect(tryToSpend(name, ...attempt, 5n)).rejects.toThrow("AlreadySpent");
});

test("a question without a result is not spent as zero", async () => {
  await expect(questions.read("spend", mock.recorder, clusterId, "none", 0n)).rejects.toThrow(
    "NotRecorded",
  );
});

test("a program verifies a result by name and value", async () => {
  const cluster = { rpc: rpcUrl, recorder: mock.recorder, clusterId };
  const hash = keccak256("0x01");
  const verify = (value, block = "latest") => verifyResult(cluster, "verified", value, block);
  await expect(verify(0n)).rejects.toMatchObject({ code: "NOT_RECORDED" });
  await mock.record("verified:2", BigInt(hash));
  for (const value of [hash, BigInt(hash), BigInt(hash).toString()]) await verify(value);
  await expect(verify(hash, "finalized")).rejects.toMatchObject({ code: "NOT_RECORDED" });
  await expect(verify(7n)).rejects.toMatchObject({
    code: "WRONG_VALUE",
    message: `the result of verified is ${hash}, not 7`,
  });
  for (const value of ["", " 7", "1e3", -1n, 2n ** 256n, undefined])
    await expect(verify(value)).rejects.toThrow(TypeError);
});

test("a name stays spent under another cluster", async () => {
  for (const id of ["old", "new"]) await mockContract.write("setResult", id, "moved:1", 5n);
  expect(await questions.read("isSpent", "moved")).toBe(false);
  await questions.write("spend", mock.recorder, "old", "moved", 1, 5n);
  expect(await questions.read("isSpent", "moved")).toBe(true);
  await expect(questions.read("spend", mock.recorder, "new", "moved", 1, 5n)).rejects.toThrow(
    "AlreadySpent",
  );
});

describe("the manual's contract", () => {
  const FIELDS = parseAbiParameters("uint256, address, address, uint256");

  async function funded() {
    const { address: recorder, write } = await deploy("MockQuorateRecorder");
    const invoices = await deploy("Invoices", [recorder], 100n);
    const confirm = (id, to, amount) => {
      const payload = encodeAbiParameters(FIELDS, [wallet.chainId, invoices.address, to, amount]);
      return write("setResult", "billing", id, BigInt(keccak256(payload)));
    };
    return { invoices, confirm, to: keccak256(invoices.address).slice(0, 42) };
  }

  test("pays an invoice on any attempt, and only as confirmed", async () => {
    const { invoices, confirm, to } = await funded();
    for (const id of ["invoice-0:2", "invoice-1:65"]) await confirm(id, to, 5n);
    await expect(invoices.read("pay", 1n, to, 5n)).rejects.toThrow("NotRecorded");
    await expect(invoices.read("pay", 0n, to, 6n)).rejects.toThrow("WrongValue");
    await invoices.write("pay", 0n, to, 5n);
    expect(await getBalance(wallet.client, { address: to })).toBe(5n);
  });

  test("pays each name once, even if two of its attempts have a record", async () => {
    const { invoices, confirm, to } = await funded();
    for (const id of ["invoice-17:2", "invoice-18:2"]) await confirm(id, to, 5n);
    await invoices.write("pay", 17n, to, 5n);
    await confirm("invoice-17:1", to, 6n);
    await expect(invoices.read("pay", 17n, to, 6n)).rejects.toThrow("AlreadySpent");
    await invoices.write("pay", 18n, to, 5n);
    expect(await getBalance(wallet.client, { address: to })).toBe(10n);
  });

  test("pays a recipient once that calls back", async () => {
    const { invoices, confirm } = await funded();
    const recipient = await deploy("CallsBack");
    const { abi } = built.Invoices;
    const to = recipient.address;
    for (const id of ["invoice-17:1", "invoice-17:2"]) await confirm(id, to, 5n);
    const again = encodeFunctionData({ abi, functionName: "pay", args: [17n, to, 5n] });
    await recipient.write("prepare", again);
    await invoices.write("pay", 17n, to, 5n);
    const data = await recipient.read("answer");
    expect(decodeErrorResult({ abi, data }).errorName).toBe("AlreadySpent");
    expect(await getBalance(wallet.client, { address: to })).toBe(5n);
  });
});

const AMOUNT = parseEther("25");
const bridgeOn = (recorder) =>
  deployBridge({
    source: account(6),
    destination: account(7),
    recorder,
    clusterId,
    fundsWei: 4n * AMOUNT,
  });
const refused = (error) => ({ kind: "refused", error });

test("a consumer of logs can be deployed only with a 256-bit recorder", async () => {
  const selector = keccak256(toHex("NotA256BitRecorder(address)")).slice(0, 10);
  for (const address of [narrow.recorder, world.payer(9).address])
    await expect(bridgeOn(address)).rejects.toThrow(selector);
});

describe.each([wide, mock])("the example bridge on $name", ({ recorder, record }) => {
  async function deposited({ to: recipient, amount = AMOUNT } = {}) {
    const bridge = await bridgeOn(recorder);
    const to = recipient ?? keccak256(bridge.route.consumer).slice(0, 42);
    const log = await bridge.deposit(to, amount);
    const key = logKeyOf(bridge.route, log);
    const confirm = (attempt) =>
      record(attemptIdOf(key, attempt), BigInt(logHashOf(bridge.route, log)));
    return { bridge, to, log, key, confirm };
  }

  test("two recorded attempts of one deposit pay once", async () => {
    const { bridge, to, log, key, confirm } = await deposited();
    expect(await bridge.recordedAttempt(log)).toBeNull();
    await confirm(2);
    await confirm(3);
    expect(await bridge.recordedAttempt((await bridge.deposits())[0])).toBe(2);
    expect(await bridge.pay(log, 1)).toEqual(refused("NotRecorded"));
    expect(await bridge.pay(log, 3)).toMatchObject({ kind: "paid" });
    for (const attempt of [2, 3])
      expect(await bridge.pay(log, attempt)).toEqual(refused("AlreadySpent"));
    expect(await bridge.payments()).toEqual([{ key, to, amountWei: AMOUNT }]);
    expect(await bridge.balanceWei(to)).toBe(AMOUNT);
  });

  test("a changed payload is refused, and the true one stays payable", async () => {
    const { bridge, log, confirm } = await deposited();
    await confirm(1);
    const other = pad("0x77");
    for (const [change, error] of [
      [{ data: other }, "WrongValue"],
      [{ topics: [log.topics[0], other] }, "WrongValue"],
      [{ topics: [other, log.topics[1]] }, "WrongEvent"],
      [{ topics: [] }, "WrongEvent"],
      [{ ordinal: 1 }, "NotRecorded"],
    ])
      expect(await bridge.pay({ ...log, ...change }, 1)).toEqual(refused(error));
    expect(await bridge.recordedAttempt({ ...log, data: other })).toBeNull();
    expect(await (await bridgeOn(recorder)).pay(log, 1)).toEqual(refused("NotRecorded"));
    expect(await bridge.pay(log, 1)).toMatchObject({ kind: "paid" });
  });

  test("a deposit above the funds is paid after a refill", async () => {
    const { bridge, log, confirm } = await deposited({ amount: 5n * AMOUNT });
    await confirm(1);
    expect(await bridge.pay(log, 1)).toEqual(refused("TransferFailed"));
    await wallet.transact({ to: bridge.route.consumer, data: "0x", value: AMOUNT });
    expect(await bridge.pay(log, 1)).toMatchObject({ kind: "paid" });
  });

  test("a recipient that calls back is paid once", async () => {
    const recipient = await deploy("CallsBack");
    const { bridge, to, log, confirm } = await deposited({ to: recipient.address });
    await confirm(1);
    await recipient.write(
      "prepare",
      encodeFunctionData({ abi: payoutAbi, functionName: "pay", args: [log, 1n] }),
    );
    await bridge.pay(log, 1);
    expect(
      decodeErrorResult({ abi: payoutAbi, data: await recipient.read("answer") }).errorName,
    ).toBe("AlreadySpent");
    expect(await bridge.balanceWei(to)).toBe(AMOUNT);
  });
});
