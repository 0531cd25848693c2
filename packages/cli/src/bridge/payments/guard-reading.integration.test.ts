import { text } from "node:stream/consumers";
import { deployGuardedBridge, guardCalls, PAYMENT_TOPICS } from "@quorate/bridge/chain";
import { charterToJson } from "@quorate/core";
import { askRpc } from "@quorate/dev/servers";
import { describe, expect, test } from "vitest";
import { startBridgeChains } from "../../testing/bridge-stage.ts";
import { failure, serve } from "../../testing/fixtures.ts";

const { cluster, destination, owner, mine, skipDelay, save, deployCluster, stage } =
  await startBridgeChains();

const DEPLOYED_AT_BLOCK = "0x9a454b99";
const wordOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;
const ask = (method, params) => askRpc(destination.rpcUrl, method, params);
const head = async () => Number((await ask("eth_blockNumber", [])).result);
const refusal = (message) => ({ error: { code: -32_000, message } });

/** An endpoint of the destination. The first fault that returns an answer replaces the true one. */
const endpoint = (...faults) =>
  serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    let answer = null;
    for (const fault of [...faults, ask]) answer ||= await fault(method, params);
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
const listsOnly = (keeps) => async (method, params) =>
  method === "eth_getLogs" && { result: (await ask(method, params)).result.filter(keeps) };
const omitsPayments = listsOnly(({ topics }) => !PAYMENT_TOPICS.includes(topics[0]));
const lacksOldState = async (method, params) =>
  method === "eth_call" && Number(params[1]) < (await head()) && refusal("missing trie node");

const approvalStage = () => stage(deployGuardedBridge, { approvalsRequired: 2 });
const displace = async (bridge) => {
  const log = await bridge.finalDeposit(5n);
  await bridge.recordAndPresent({ ...log, data: wordOf(1) });
  return log;
};
/** Returns a block that is later than all events so far. */
const quietBlock = async () => {
  await mine(destination, 3);
  return (await head()) - 1;
};

test("each command finds the events that only one of the watch's endpoints lists", async () => {
  const bridge = await stage();
  const paid = await bridge.finalDeposit(5n);
  const { hash } = await bridge.recordAndPresent(paid);
  await bridge.recordAndPresent(await bridge.finalDeposit(500n));
  await displace(bridge);
  await bridge.send(guardCalls.pause(), owner.privateKey);
  const omitting = [await endpoint(omitsPayments), await endpoint(omitsPayments)];
  const askWith = (third, quorum, ...words) => {
    const watch = { rpcUrls: [...omitting, third], quorum, startBlock: 0, keyFile: "unused" };
    return bridge.askWith(save("watch.json", { ...bridge.config, watch }), ...words);
  };
  const read = async (...words) =>
    JSON.parse((await askWith(destination.rpcUrl, undefined, ...words, "--json")).stdout);

  const { holds, recorder } = await read("guard", "status");
  const move = ["guard", "move", "--recorder", recorder, "--cluster-id", "first"];
  expect(holds).toMatchObject([{ amount: "500" }]);
  expect((await read("guard", "check")).findings).toMatchObject([{ verdict: "displacing" }]);
  expect((await read(...move)).forged).toHaveLength(1);
  expect((await read("guard", "export")).deposits[0].paymentTransaction).toBe(hash);
  expect((await read("deposit", paid.transactionHash)).logs[0].payment.transactionHash).toBe(hash);
  const resume = await askWith(destination.rpcUrl, undefined, "guard", "resume");
  expect(resume).toEqual(failure(1, "a forged payment or hold remains"));
  expect(resume.stderr).toMatch(/endpoint 1 at \S+ omits logs/);

  const broken = await endpoint(() => refusal("out of order"));
  for (const words of [
    ["guard", "check"],
    ["deposit", paid.transactionHash],
  ])
    expect(await askWith(broken, 3, ...words)).toEqual(failure(1, "no 3 chain endpoints"));
});

test("without a quorum, only the status answers from two endpoints, and the others name --rpc", async () => {
  const bridge = await stage();
  const held = await bridge.finalDeposit(500n);
  await bridge.recordAndPresent(held);
  const [up, alsoUp] = [await endpoint(), await endpoint()];
  const [down, alsoDown] = await Promise.all(
    [1, 2].map(() => endpoint(() => refusal("out of order"))),
  );
  const askWith = (rpcUrls, quorum, ...words) => {
    const watch = { rpcUrls, quorum, startBlock: 0, keyFile: "unused" };
    return bridge.askWith(save("outage.json", { ...bridge.config, watch }), ...words, "--json");
  };
  for (const [rpcUrls, quorum] of [
    [[up, alsoUp, down, alsoDown], undefined],
    [[up, alsoUp, down], 3],
  ]) {
    const status = await askWith(rpcUrls, quorum, "guard", "status");
    expect(status).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("only two endpoints"),
    });
    expect(JSON.parse(status.stdout)).toMatchObject({
      hasQuorum: false,
      holds: [{ amount: "500" }],
    });
    for (const words of [
      ["guard", "check"],
      ["guard", "export"],
      ["deposit", held.transactionHash],
    ]) {
      const { code, stdout, stderr } = await askWith(rpcUrls, quorum, ...words);
      expect([code, stdout + stderr]).toEqual([1, expect.stringContaining("endpoints with --rpc")]);
    }
  }
  const withQuorum = await askWith([up, alsoUp, down], undefined, "guard", "status");
  expect(JSON.parse(withQuorum.stdout).hasQuorum).toBe(true);
  expect(withQuorum.stderr).not.toContain("only two endpoints");
  expect((await askWith([up, down, alsoDown], 3, "guard", "status")).code).toBe(1);
});

const FEW_APPROVALS = ["--allow-mismatch", "arguments.approvalsRequired"];

describe("with --from-block", () => {
  const checkFrom = async (bridge, from, ...faults) =>
    bridge.ask("guard", "check", "--from-block", String(from), "--rpc", await endpoint(...faults));
  const prunedBefore =
    (block) =>
    (method, [filter]) =>
      method === "eth_getLogs" &&
      Number(filter.fromBlock) < block &&
      refusal("pruned history unavailable");

  test("a quiet stretch passes, unless the endpoints list no event at all", async () => {
    const bridge = await stage();
    const from = await quietBlock();
    const isRollup = (method, [call]) =>
      method === "eth_call" && call.data === DEPLOYED_AT_BLOCK && { result: wordOf(1) };
    expect(await checkFrom(bridge, from, isRollup)).toMatchObject({ code: 0, stderr: "" });
    expect(await checkFrom(bridge, from, prunedBefore(from))).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("nothing confirms"),
    });
    expect(
      (
        await checkFrom(
          bridge,
          from,
          listsOnly(() => false),
        )
      ).code,
    ).toBe(1);
  });

  test("an earlier pause passes the check but allows no resumption, and an omitted one fails", async () => {
    const bridge = await stage();
    const before = await quietBlock();
    await bridge.send(guardCalls.pause(), owner.privateKey);
    const after = await quietBlock();
    const lags = listsOnly(({ blockNumber }) => Number(blockNumber) < before);
    for (const state of [[], [lacksOldState]]) {
      expect((await checkFrom(bridge, after, ...state)).code).toBe(0);
      expect((await checkFrom(bridge, before, lags, ...state)).code).toBe(1);
    }
    expect(await bridge.ask("guard", "resume", "--from-block", String(after))).toEqual(
      failure(1, "a theft is not ruled out"),
    );
  });
});

describe("an approval guard", () => {
  test("reveals by its counter a payment that all endpoints omit", async () => {
    const bridge = await approvalStage();
    await bridge.recordAndPresent(await bridge.finalDeposit(500n));
    const from = ["--from-block", String(await quietBlock())];
    await bridge.recordAndPresent(await bridge.finalDeposit(5n));
    const omitting = ["--rpc", await endpoint(omitsPayments)];
    for (const [flags, count] of [
      [[], 2],
      [["--from-block", "1"], 2],
      [from, 1],
    ]) {
      expect(await bridge.read("guard", "check", ...flags)).toMatchObject({
        code: 0,
        compared: count,
      });
      expect(await bridge.read("guard", "check", ...flags, ...omitting)).toMatchObject({
        code: 1,
        incomplete: expect.stringContaining(
          `0 payments and holds, but the guard has counted ${String(count)}`,
        ),
      });
    }
    expect((await bridge.read("guard", "status")).isComplete).toBe(true);
    expect((await bridge.read("guard", "status", ...omitting)).isComplete).toBe(false);
    expect(
      await bridge.ask("guard", "check", ...from, "--rpc", await endpoint(lacksOldState)),
    ).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("not compared with the guard's count"),
    });
  });

  test("refuses a move to a cluster whose threshold reaches its approvals", async () => {
    const bridge = await approvalStage();
    const charter = save(
      "charter.json",
      charterToJson({ charter: cluster.charter, signatures: [] }),
    );
    const flags = ["--recorder", cluster.recorder, "--cluster-id", "first", "--charter", charter];
    const move = (...words) => bridge.ask("guard", "move", ...words);
    const refusal = (text) => ({ code: 1, stdout: "", stderr: expect.stringContaining(text) });
    expect(await move(...flags)).toEqual(refusal("k = 2 is not above"));
    expect((await move(...flags, ...FEW_APPROVALS)).code).toBe(0);
    const { recorder } = await deployCluster("unknown");
    expect(await move("--recorder", recorder, "--cluster-id", "unknown")).toEqual(
      refusal("give --charter"),
    );
  });

  test("has a settled deposit treated as paid, also if a forgery had displaced it", async () => {
    const bridge = await approvalStage();
    const settlements = [await bridge.finalDeposit(7n), await displace(bridge)].map((log) =>
      guardCalls.settle(log),
    );
    await bridge.finalDeposit(9n);
    for (const call of settlements) await bridge.send(guardCalls.announce(call), owner.privateKey);
    await skipDelay();
    for (const call of settlements) await bridge.send(call, owner.privateKey);

    const { deposits } = await bridge.read("guard", "export");
    const settled = { state: "paid", settled: "true", paymentTransaction: null };
    expect(deposits).toMatchObject([settled, settled, { state: "unpaid", settled: "false" }]);
    expect((await bridge.ask("guard", "export")).stdout).toMatch(/,settled\n.*,"'true"\n/);
    // The thief's keys still work, so the settlement does not clear the theft.
    expect((await bridge.read("guard", "check")).code).toBe(1);
    const { recorder } = await deployCluster("second");
    const move = [
      "move",
      "--recorder",
      recorder,
      "--cluster-id",
      "second",
      "--skip-check",
      ...FEW_APPROVALS,
    ];
    expect((await bridge.read("guard", ...move)).startBlock).toBe(Number(deposits[2].sourceBlock));
    await bridge.carryOut(...move);
    expect(await bridge.read("guard", "check")).toMatchObject({
      code: 0,
      findings: [{ verdict: "displacing", isOld: true, isSettled: true }],
    });
  });
});
