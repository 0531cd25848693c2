import { writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import {
  attemptIdOf,
  createCertificateSigner,
  createEvmChain,
  DEPOSIT_EVENT,
  deployBridge,
  deployRecorder,
  logHashOf,
  logKeyOf,
  recoverSigner,
  sendCall,
} from "@quorate/chain-evm";
import { deployGuardedBridge, guardCalls } from "@quorate/chain-evm/internal";
import { bytesToHex } from "@quorate/core";
import { askRpc, startAnvil } from "@quorate/devkit";
import { toolDependencies } from "@quorate/localcluster";
import { CHAIN_CLUSTER, deliveryOf, TEST_KEYSTORE, testCluster } from "@quorate/testkit";
import { afterAll, describe, expect, test } from "vitest";
import { done, failure, quorate, serve, useScratch } from "../../testing/fixtures.ts";

const DELAY = 3_600;
const RECIPIENT = `0x${"ab".repeat(20)}`;
const NO_HASH = `0x${"5e".repeat(32)}`;

const scratch = useScratch();
const [source, destination] = await Promise.all(
  [1_001, 1_002].map((chainId) => startAnvil({ chainId })),
);
afterAll(() => Promise.all([source.stop(), destination.stop()]));
const [payer, deployer, owner, heir, ...guardians] = destination.accounts
  .slice(0, 6)
  .map(({ address, privateKey }) => ({ address: address.toLowerCase(), privateKey }));
const mine = (chain, blocks = 2) => askRpc(chain.rpcUrl, "anvil_mine", [blocks]);
const skipDelay = async () => {
  await askRpc(destination.rpcUrl, "evm_increaseTime", [DELAY]);
  await mine(destination, 1);
};
const save = (name, content) => {
  const words = typeof content === "string" ? content : JSON.stringify(content);
  writeFileSync(scratch(name), words, { mode: 0o600 });
  return scratch(name);
};

/** A recorder, and the keys that write to it. */
async function deployCluster(clusterId) {
  const certifierOf = (seed) => createCertificateSigner({ privateKey: bytesToHex(seed) });
  const evm = { certifierOf, recover: recoverSigner };
  const cluster = testCluster({ ...CHAIN_CLUSTER, clusterId, valueBits: 256, evm });
  const tools = toolDependencies();
  const paying = { rpcUrls: [destination.rpcUrl], chainId: destination.chainId, ...payer };
  const { address: recorder } = await deployRecorder(paying, { first: cluster.set }, tools);
  const place = { ...paying, clusterId, contractAddress: recorder, timeoutMs: 10_000 };
  const chain = createEvmChain(place, tools);
  const record = (route, log, attempt = 1) => {
    const txId = attemptIdOf(logKeyOf(route, log), attempt);
    const items = [{ txId, value: BigInt(logHashOf(route, log)) }];
    const data = chain.encodeDelivery(deliveryOf(cluster, items, chain.domain));
    return sendCall(paying, { to: recorder, data }, tools);
  };
  return { recorder, clusterId, record };
}
const cluster = await deployCluster("first");

/** A bridge, with a relay's configuration that has no key. */
async function stage(deploy = deployGuardedBridge, settings = {}) {
  const bridge = await deploy({
    ...cluster,
    source: { rpcUrl: source.rpcUrl, ...source.accounts[0] },
    destination: { rpcUrl: destination.rpcUrl, ...deployer },
    fundsWei: 10n ** 6n,
    owner: owner.address,
    guardians: [...guardians, payer].map(({ address }) => address),
    delaySeconds: DELAY,
    allowanceWei: 100n,
    refillSeconds: 86_400,
    ...settings,
  });
  const { route } = bridge;
  const config = {
    source: {
      rpcUrls: [source.rpcUrl],
      chainId: source.chainId,
      address: route.source,
      event: DEPOSIT_EVENT,
      startBlock: 0,
      finality: 2,
    },
    destination: { chainId: destination.chainId, consumer: route.consumer },
  };
  const relays = { ...config.destination, rpcUrls: [destination.rpcUrl], finality: 2 };
  const file = save(`${route.consumer}.json`, { ...config, destination: relays });
  const ask = (...words) => quorate(...words, "--config", file);
  const read = async (...words) => {
    const { code, stdout, stderr } = await ask(...words, "--json");
    return { code, ...JSON.parse(stdout || expect.fail(stderr)) };
  };
  return {
    ...bridge,
    config,
    ask,
    read,
    finalDeposit: async (amount) => {
      const log = await bridge.deposit(RECIPIENT, amount);
      await mine(source);
      return log;
    },
    recordAndPresent: async (log, by = cluster) => {
      await by.record(route, log);
      return await ("pay" in bridge ? bridge.pay(log, 1) : bridge.present(log, 1));
    },
    standingOf: async (log, ...flags) =>
      (await read("deposit", log.transactionHash, ...flags)).logs[0],
    /** Does what the multisig does with the printed calls. Resolves to their names. */
    carryOut: async (...words) => {
      const { calls } = await read("guard", ...words);
      for (const { when, from, to, data } of calls) {
        if (!when.startsWith("now")) await skipDelay();
        expect(to).toBe(route.consumer.toLowerCase());
        const { privateKey } = [owner, heir].find(({ address }) => address === from);
        expect(await bridge.send(data, privateKey)).toMatchObject({ kind: "done" });
      }
      return calls.map(({ call }) => /\w+/.exec(call)[0]);
    },
  };
}

/** The destination as a frugal provider serves it: logs of 4 blocks at a time, and only the newest state. */
function serveFrugally() {
  return serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const head = (await askRpc(destination.rpcUrl, "eth_blockNumber", [])).result;
    const isWide = method === "eth_getLogs" && params[0].toBlock - params[0].fromBlock > 3;
    const isOld = method === "eth_call" && Number(params[1]) < Number(head);
    const error = { code: -32_000, message: isWide ? "block range too wide" : "missing trie node" };
    const answer = isWide || isOld ? { error } : await askRpc(destination.rpcUrl, method, params);
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
}

describe("quorate deposit", () => {
  test("says why a recorded log can't be paid, for as long as that lasts", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(5n);
    await cluster.record(bridge.route, log);
    const setFunds = (wei) =>
      askRpc(destination.rpcUrl, "anvil_setBalance", [bridge.route.consumer, wei]);
    await setFunds("0x0");
    await mine(destination, 1);
    const { stdout } = await bridge.ask("deposit", log.transactionHash);
    expect(stdout).toMatch(/refused .*TransferFailed\(0x\w+, 5\): the recipient refuses/);
    await setFunds("0x5");
    await mine(destination, 1);
    expect(await bridge.standingOf(log)).toMatchObject({ stage: "recorded", refusal: null });
  });

  test.for([
    ["held", 500n],
    ["paid", 5n],
  ])("names no refusal for a log that is %s while it looks", async ([, amount]) => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(amount);
    await cluster.record(bridge.route, log);
    const before = await askRpc(destination.rpcUrl, "eth_getBlockByNumber", ["latest", false]);
    await bridge.present(log, 1);
    const overtaken = await serve(async (request, response) => {
      const { id, method, params } = JSON.parse(await text(request));
      const isHead = method === "eth_getBlockByNumber" && params[0] === "latest";
      const answer = isHead ? before : await askRpc(destination.rpcUrl, method, params);
      response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
    });
    expect(await bridge.standingOf(log, "--rpc", overtaken)).toMatchObject({
      stage: "recorded",
      refusal: null,
    });
  });

  test("follows a log through each stage at a guard, whatever its attempt", async () => {
    const bridge = await stage();
    const log = await bridge.deposit(RECIPIENT, 500n);
    const said = async () => (await bridge.ask("deposit", log.transactionHash)).stdout;
    expect(await said()).toMatch(/^log 0 +not final$/m);
    await mine(source);
    expect(await said()).toMatch(/^log 0 +unrecorded$/m);
    await cluster.record(bridge.route, log, 777);
    const id = attemptIdOf(logKeyOf(bridge.route, log), 777);
    expect(await bridge.standingOf(log)).toMatchObject({ stage: "recorded", attempt: 777, id });
    await bridge.present(log, 777);
    const { heldUntil } = await bridge.guard.stateOf(log);
    expect(Date.parse(/held until (\S+)/.exec(await said())[1])).toBe(heldUntil * 1_000);
    await bridge.send(guardCalls.pause(), owner.privateKey);
    expect(await bridge.standingOf(log)).toMatchObject({ stage: "paused", heldUntil: null });
    await bridge.send(guardCalls.resume(), owner.privateKey);
    await skipDelay();
    expect(await bridge.read("deposit", log.transactionHash)).toMatchObject({
      code: 1,
      logs: [{ stage: "matured" }],
    });
    const waiting = bridge.ask("deposit", log.transactionHash, "--wait");
    const { hash } = await bridge.present(log, 777);
    expect(await waiting).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(new RegExp(`paid in ${hash}, block \\d+ \\(not final yet\\)`)),
    });
    await mine(destination, 20);
    expect(await bridge.standingOf(log, "--rpc", await serveFrugally())).toMatchObject({
      stage: "paid",
      payment: { transactionHash: hash, final: true },
    });
  });

  test("finds a QuorateLogConsumer's payment, with old states and without", async () => {
    const bridge = await stage(deployBridge);
    const [first, second] = [await bridge.finalDeposit(1n), await bridge.finalDeposit(2n)];
    const { hash } = await bridge.recordAndPresent(first);
    expect(await bridge.standingOf(second)).toMatchObject({ stage: "unrecorded" });
    await bridge.recordAndPresent(second);
    await mine(destination, 20);
    const paid = { stage: "paid", payment: { transactionHash: hash } };
    const withoutLogs = await serve(async (request, response) => {
      const { id, method, params } = JSON.parse(await text(request));
      const isLogs = method === "eth_getLogs";
      const answer = isLogs ? { result: [] } : await askRpc(destination.rpcUrl, method, params);
      response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
    });
    expect(await bridge.standingOf(first, "--rpc", withoutLogs)).toMatchObject(paid);
    expect(await bridge.standingOf(first, "--rpc", await serveFrugally())).toMatchObject(paid);
    expect(await bridge.ask("guard", "status")).toEqual(failure(1, "has no QuorateGuard"));
  });

  test("says why a hash is no deposit", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(1n);
    const { hash: payment } = await bridge.recordAndPresent(log);
    const { hash: record } = await cluster.record(bridge.route, log, 2);
    const other = await (await stage()).finalDeposit(1n);
    for (const [hash, code, words] of [
      [NO_HASH.slice(0, -1), 2, "0x and 64 hexadecimal digits"],
      [NO_HASH, 1, "chain 1001 has no such transaction. It is of another chain"],
      [record, 1, "is of chain 1002, the destination"],
      [payment, 1, `Ask for ${log.transactionHash}`],
      [other.transactionHash, 1, "belongs to another route"],
    ])
      expect(await bridge.ask("deposit", hash)).toEqual(failure(code, words));
  });

  test("takes an observer's configuration, without reading its token", async () => {
    const bridge = await stage();
    const { transactionHash } = await bridge.finalDeposit(1n);
    const words = ["deposit", transactionHash, "--config", save("observer.json", bridge.config)];
    expect(await quorate(...words)).toEqual(failure(2, "give --rpc"));
    expect((await quorate(...words, "--rpc", destination.rpcUrl)).stdout).toContain("unrecorded");
  });

  test("tx and result lead to it from a transaction's hash", async () => {
    const place = ["--rpc", destination.rpcUrl, "--contract", cluster.recorder];
    const { stderr } = await quorate("result", NO_HASH, ...place, "--cluster-id", "first");
    expect(stderr).toContain(`quorate deposit ${NO_HASH}`);
    const node = await serve((_request, response) => {
      response.writeHead(404, { "content-type": "application/json" });
      response.end(JSON.stringify({ error: { code: "TX_UNKNOWN", message: "unknown" } }));
    });
    expect(await quorate("tx", NO_HASH, "--node", node)).toEqual(
      failure(1, `quorate deposit ${NO_HASH}`),
    );
  });
});

describe("quorate guard", () => {
  test("pauses with a key file, a keystore or the watch's key, and uses up no second guardian", async () => {
    const bridge = await stage();
    const keyFiles = guardians.map(({ privateKey }, i) => save(`guardian-${i}.key`, privateKey));
    const pause = (...flags) => bridge.ask("guard", "pause", ...flags);
    expect(await pause()).toEqual(failure(2, "name one guardian's key"));
    const strangers = save("stranger.key", heir.privateKey);
    expect(await pause("--key-file", strangers)).toEqual(failure(1, "is no guardian"));
    expect((await pause("--key-file", keyFiles[0])).stdout).toContain("is paused by 0x");
    expect((await pause("--key-file", keyFiles[1])).stdout).toContain("is paused already");
    expect(await bridge.read("guard", "status")).toMatchObject({
      paused: true,
      pause: { by: guardians[0].address },
      guardians: [{ isArmed: false }, { isArmed: true }, { isArmed: true }],
    });

    await bridge.carryOut("resume");
    expect(await pause("--key-file", keyFiles[0])).toEqual(failure(1, "is not re-armed"));
    const watch = { rpcUrls: [destination.rpcUrl], startBlock: 0, keyFile: keyFiles[1] };
    await done("guard", "pause", "--config", save("watched.json", { ...bridge.config, watch }));

    await bridge.carryOut("resume");
    expect(TEST_KEYSTORE.key).toBe(payer.privateKey);
    const keystore = ["--key-file", save("keystore.json", TEST_KEYSTORE.file)];
    const password = ["--password-file", save("password", TEST_KEYSTORE.password)];
    const place = ["--rpc", destination.rpcUrl, "--guard", bridge.route.consumer];
    await done("guard", "pause", ...place, ...keystore, ...password);
    expect(await bridge.carryOut("rearm")).toEqual(["rearm", "rearm", "rearm"]);
  });

  test("a pause outlasts a provider's refusals, and tells of each at once", async () => {
    const bridge = await stage();
    const refusals = new Map([
      ["eth_estimateGas", "internal error"],
      ["eth_sendRawTransaction", "transaction underpriced"],
    ]);
    const moody = await serve(async (request, response) => {
      const { id, method, params } = JSON.parse(await text(request));
      const error = { code: -32_000, message: refusals.get(method) };
      const answer = refusals.delete(method)
        ? { error }
        : await askRpc(destination.rpcUrl, method, params);
      response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
    });
    const key = save("guardian.key", guardians[0].privateKey);
    expect(await bridge.ask("guard", "pause", "--key-file", key, "--rpc", moody)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/internal error[^]*transaction underpriced/),
    });
  });

  test("the printed calls recover from a theft, and each true deposit is paid once", async () => {
    const bridge = await stage();
    const [paid, displaced] = [await bridge.finalDeposit(10n), await bridge.finalDeposit(20n)];
    const young = await bridge.deposit(RECIPIENT, 30n);
    const wordOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;
    const dust = { ...displaced, data: wordOf(1) };
    const forged = [
      dust,
      { ...paid, ordinal: 1, data: wordOf(2) },
      { ...paid, transactionHash: NO_HASH, data: wordOf(9_000) },
    ];
    for (const log of [paid, young, ...forged]) await bridge.recordAndPresent(log);
    expect(await bridge.standingOf(displaced)).toMatchObject({ stage: "displaced" });
    const { code, findings } = await bridge.read("guard", "check", "--rpc", await serveFrugally());
    expect([code, ...findings.map(({ verdict, kind }) => `${verdict} ${kind}`)]).toEqual([
      1,
      "unverified paid",
      "displacing paid",
      "invented paid",
      "missing held",
    ]);
    expect((await bridge.ask("guard", "status")).stdout).toMatch(/^0x\w{64} +9000 +native/m);

    await bridge.carryOut("pause", "--print");
    const next = await deployCluster("second");
    const move = ["move", "--recorder", next.recorder, "--cluster-id", "second"];
    const printed = await bridge.read("guard", ...move);
    const { route } = bridge;
    expect(printed.forged).toEqual([
      { key: logKeyOf(route, dust), logHash: logHashOf(route, dust) },
    ]);
    await bridge.send(printed.calls[0].data, owner.privateKey);
    expect(await bridge.read("guard", "status")).toMatchObject({
      announcements: [
        { call: `move(${next.recorder}, second, 1 forged)`, data: printed.calls[1].data },
      ],
    });
    expect(await bridge.carryOut(...move)).toEqual(["move"]);
    await bridge.carryOut("resume");
    expect(await bridge.read("guard", "status")).toMatchObject({ holds: [], announcements: [] });
    const outcomes = [];
    for (const log of [paid, young, displaced])
      outcomes.push((await bridge.recordAndPresent(log, next)).error ?? "paid");
    expect(outcomes).toEqual(["AlreadySpent", "AlreadySpent", "paid"]);
  });

  test("prints an announcement for exactly those changes that need one", async () => {
    const bridge = await stage();
    const { carryOut, ask, read } = bridge;
    const allowance = (capacity, refill) =>
      carryOut("set-allowance", "native", "--capacity", capacity, "--refill", refill);
    expect(await allowance("50", "24h")).toEqual(["setAllowance"]);
    expect(await allowance("40", "1h")).toEqual(["announce", "setAllowance"]);
    expect(await carryOut("set-delay", "30m")).toEqual(["announce", "setDelay"]);
    expect(await carryOut("set-delay", "1h")).toEqual(["setDelay"]);
    await carryOut("set-guardians", guardians[1].address, owner.address);
    await carryOut("set-owner", heir.address);

    await bridge.recordAndPresent(await bridge.finalDeposit(500n));
    await bridge.send(guardCalls.announce(guardCalls.setDelay(1)), heir.privateKey);
    const { holds, announcements } = await read("guard", "status");
    await carryOut("cancel", holds[0].logHash);
    await carryOut("revoke", announcements[0].callHash);
    expect(await read("guard", "status")).toMatchObject({
      owner: heir.address,
      delaySeconds: DELAY,
      allowances: [{ capacity: "40", refillSeconds: 3_600 }],
      guardians: [{ address: guardians[1].address }, { address: owner.address }],
      holds: [],
      announcements: [],
    });
    for (const [words, code, said] of [
      ["resume", 1, "is not paused"],
      [`cancel ${NO_HASH}`, 1, "no log with that hash is held"],
      ["set-delay 3600", 2, "such as 24h"],
      [`set-owner 0xAB${RECIPIENT.slice(4)}`, 2, "wrong checksum"],
      [`move --recorder ${RECIPIENT} --cluster-id x`, 1, "is no recorder of a 256-bit cluster"],
    ])
      expect(await ask("guard", ...words.split(" "))).toEqual(failure(code, said));
  });

  test("a log from before the first source block is excluded, and its payment a replay", async () => {
    const bridge = await stage(deployGuardedBridge, { firstSourceBlock: 10 ** 6 });
    const log = await bridge.finalDeposit(1n);
    expect(await bridge.standingOf(log)).toMatchObject({ stage: "excluded" });
    await bridge.recordAndPresent(log);
    expect((await bridge.ask("guard", "check")).stdout).toMatch(/^replayed +paid/m);
  });

  test("compares nothing with the source of another route", async () => {
    const [bridge, other] = [await stage(), await stage()];
    const mixed = save("mixed.json", { ...bridge.config, source: other.config.source });
    expect(await quorate("guard", "check", "--config", mixed, "--rpc", destination.rpcUrl)).toEqual(
      failure(1, "names another source"),
    );
  });
});
