import { text } from "node:stream/consumers";
import { deployGuardedBridge, guardCalls, logHashOf } from "@quorate/bridge/chain";
import { askRpc } from "@quorate/dev/servers";
import { describe, expect, test } from "vitest";
import { RECIPIENT, startBridgeChains } from "../../testing/bridge-stage.ts";
import { failure, readJson, serve } from "../../testing/fixtures.ts";

const chains = await startBridgeChains();
const { source, destination, owner, heir, payer, guardians, scratch, mine, skipDelay } = chains;
const [anna, ben] = guardians;

/** Its guardians are anna, ben and the payer, and its allowance is 100 wei. */
const stage = (settings = {}) =>
  chains.stage(deployGuardedBridge, { approvalsRequired: 2, ...settings });
const wordOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;

/** An endpoint of a chain whose results pass through `change`. */
function serveChanged(chain, change) {
  return serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const answer = await askRpc(chain.rpcUrl, method, params);
    if (answer.result) answer.result = change(answer.result, method, params);
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
}

test("deposit and guard status name the guardians whose approval is missing", async () => {
  const bridge = await stage();
  const log = await bridge.finalDeposit(500n);
  const approval = guardCalls.approveHolds([logHashOf(bridge.route, log)]);
  await bridge.recordAndPresent(log);
  await bridge.send(approval, anna.privateKey);
  await skipDelay();
  const approvals = {
    required: 2,
    approvedBy: [anna.address],
    missing: [ben.address, payer.address],
  };
  expect(await bridge.standingOf(log)).toMatchObject({
    stage: "matured",
    approvals,
    refusal: expect.stringContaining("MissingApprovals(1, 2)"),
  });
  expect(await bridge.read("guard", "status")).toMatchObject({
    approvalsRequired: 2,
    holds: [{ approvals }],
  });
  const words = `1 of 2 required; missing from ${ben.address}, ${payer.address}`;
  expect((await bridge.ask("deposit", log.transactionHash)).stdout).toContain(words);
  expect((await bridge.ask("guard", "status")).stdout).toContain(words);

  await bridge.send(guardCalls.pause(), owner.privateKey);
  await bridge.send(approval, ben.privateKey);
  expect(await bridge.standingOf(log)).toMatchObject({
    stage: "paused",
    approvals: { missing: [] },
  });
});

describe("guard settle", () => {
  test("ends a hold, and deposit allows a payment by hand only once that is final", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(500n);
    const hash = log.transactionHash;
    await bridge.recordAndPresent(log);
    const printed = await bridge.ask("guard", "settle", hash, "--safe", scratch("settle.json"));
    expect(printed.stderr).toContain("do not pay the recipient yet");
    expect(readJson(scratch("settle.json"))).toMatchObject({
      meta: { description: expect.stringContaining("the settlement is final") },
      transactions: [{ data: guardCalls.settle(log) }],
    });
    expect(await bridge.carryOut("settle", hash)).toEqual(["announce", "settle"]);

    const withoutLogs = await serveChanged(destination, (result, method) =>
      method === "eth_getLogs" ? [] : result,
    );
    const expectSaid = async (code, words) => {
      for (const url of [destination.rpcUrl, withoutLogs])
        expect(await bridge.ask("deposit", hash, "--rpc", url)).toMatchObject({
          code,
          stdout: expect.stringMatching(words),
        });
    };
    await expectSaid(1, /settled by the owner .*\(not final yet\)[^]*do not pay/);
    await mine(destination);
    await expectSaid(0, /settled by the owner .*\(final\)[^]*pays it by hand/);
    expect(await bridge.read("guard", "status")).toMatchObject({
      holds: [],
      settlements: [{ transactionHash: hash, ordinal: 0 }],
    });
    expect(await bridge.ask("guard", "settle", hash)).toMatchObject(failure(1, "settled already"));
  });

  test("settles a displaced deposit, which then does not show the forged payment", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(500n);
    await bridge.recordAndPresent({ ...log, data: wordOf(1) });
    await bridge.carryOut("settle", log.transactionHash);
    expect(await bridge.standingOf(log)).toMatchObject({
      stage: "paid",
      payment: null,
      payout: null,
      settlement: { block: expect.any(Number) },
    });
  });

  test("takes the log from a quorum, and not from one faulty endpoint", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(500n);
    const faulty = await serveChanged(source, (result) =>
      JSON.parse(JSON.stringify(result).replaceAll(log.data, wordOf(9_000))),
    );
    const words = ["guard", "settle", log.transactionHash, "--source-rpc"];
    expect(await bridge.ask(...words, `${faulty},${source.rpcUrl}`)).toMatchObject({
      code: 1,
      stdout: "",
    });
    const { calls } = await bridge.read(...words, `${faulty},${source.rpcUrl},${source.rpcUrl}/?2`);
    expect(calls.at(-1).data).toBe(guardCalls.settle(log));
  });

  test("refuses a deposit that is unknown, not final, paid or another guard's", async () => {
    const bridge = await stage();
    const settle = (...words) => bridge.ask("guard", "settle", ...words);
    const log = await bridge.deposit(RECIPIENT, 5n);
    const hash = log.transactionHash;
    expect(await settle(wordOf(1))).toMatchObject(failure(1, "no such transaction"));
    expect(await settle(hash)).toMatchObject(failure(1, "final only up to"));
    await mine(source);
    expect(await settle(hash, "--ordinal", "1")).toMatchObject(failure(2, "logs: 0"));
    await bridge.recordAndPresent(log);
    expect(await settle(hash)).toMatchObject(failure(1, "do not pay it by hand"));

    const successor = await stage({ firstSourceBlock: 1_000_000 });
    const early = (await successor.finalDeposit(5n)).transactionHash;
    expect(await settle(early)).toMatchObject(failure(1, "no deposit of this route"));
    expect(await successor.ask("guard", "settle", early)).toMatchObject(
      failure(1, "another guard may pay"),
    );
  });
});

test("guard withdraw moves funds, and refuses a call that would fail or lose them", async () => {
  const bridge = await stage();
  const to = `0x${"cd".repeat(20)}`;
  const words = (asset, amount, receiver) => [
    "withdraw",
    asset,
    "--amount",
    amount,
    "--to",
    receiver,
  ];
  const ask = (...given) => bridge.ask("guard", ...words(...given));
  expect(await ask("native", "1", `0x${"0".repeat(40)}`)).toMatchObject(failure(2, "--to"));
  expect(await ask("native", "0", to)).toMatchObject(failure(2, "--amount"));
  expect(await ask(heir.address, "1", to)).toMatchObject(failure(1, "not an ERC-20 token"));
  expect(await ask("native", "1 tokens", to)).toMatchObject(failure(1, "the guard has only"));
  expect(await bridge.carryOut(...words("native", "700", to))).toEqual(["announce", "withdraw"]);
  expect(await bridge.balanceWei(to)).toBe(700n);
});

test("guard set-approvals raises k at once, and lowers it to the threshold only with the override", async () => {
  const bridge = await stage();
  const ask = (...words) => bridge.ask("guard", "set-approvals", ...words);
  expect(await ask("4")).toMatchObject(failure(1, "the guard has 3"));
  expect((await ask("3")).stderr).toContain("Add one more guardian");
  expect(await bridge.carryOut("set-approvals", "3")).toEqual(["setApprovalsRequired"]);
  expect(await ask("2")).toMatchObject(failure(2, "give --threshold"));
  expect(await ask("2", "--threshold", "2")).toMatchObject(failure(2, "k = 2 is not above"));
  const override = ["--allow-mismatch", "arguments.approvalsRequired"];
  expect((await ask("2", "--threshold", "2", ...override)).code).toBe(0);
  expect(await bridge.carryOut("set-approvals", "2", "--threshold", "1")).toEqual([
    "announce",
    "setApprovalsRequired",
  ]);
  expect(await bridge.guard.approvalsRequired()).toBe(2);
});

test("guard set-approvals does not release a partly approved hold unless it is told to", async () => {
  const bridge = await stage({ approvalsRequired: 3 });
  const log = await bridge.finalDeposit(500n);
  const logHash = logHashOf(bridge.route, log);
  const lower = (...flags) =>
    bridge.ask("guard", "set-approvals", "2", "--threshold", "1", ...flags);
  await bridge.recordAndPresent(log);
  await bridge.send(guardCalls.approveHolds([logHash]), anna.privateKey);
  expect(await lower()).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("keep the guard paused"),
  });
  await bridge.send(guardCalls.approveHolds([logHash]), ben.privateKey);
  expect(await lower()).toMatchObject(failure(1, logHash));
  expect((await lower("--release-holds")).code).toBe(0);
});

test("a change of guardians or owner that the contract would refuse is not announced", async () => {
  const bridge = await stage();
  const ask = (...accounts) =>
    bridge.ask("guard", "set-guardians", ...accounts.map(({ address }) => address));
  const crowd = Array.from({ length: 249 }, (_, n) => ({
    address: `0x${wordOf(n + 1).slice(26)}`,
  }));
  expect(await ask(anna)).toMatchObject(failure(1, "needs 2 approvals"));
  expect(await ask(anna, owner)).toMatchObject(failure(1, "cannot be a guardian"));
  expect(await ask(...crowd)).toMatchObject(failure(1, "at most 248"));
  expect(await bridge.ask("guard", "set-owner", anna.address)).toMatchObject(
    failure(1, "is a guardian"),
  );
  expect(await ask(anna, heir)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining("voids all approvals"),
  });
});

test("a basic guard is told which calls it lacks", async () => {
  const bridge = await chains.stage();
  for (const words of [
    ["settle", wordOf(1)],
    ["withdraw", "native", "--amount", "1", "--to", heir.address],
    ["set-approvals", "2"],
  ])
    expect(await bridge.ask("guard", ...words)).toMatchObject(failure(1, "is a basic guard"));
  expect(await bridge.read("guard", "status")).toMatchObject({ approvalsRequired: null });
});
