import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import {
  attemptIdOf,
  deployBridge,
  deployGuardedBridge,
  guardCalls,
  logHashOf,
  logKeyOf,
} from "@quorate/bridge/chain";
import { charterToJson } from "@quorate/core";
import { askRpc } from "@quorate/dev/servers";
import { TEST_KEYSTORE } from "@quorate/testkit";
import { describe, expect, test } from "vitest";
import { DELAY, RECIPIENT, startBridgeChains } from "../../testing/bridge-stage.ts";
import { done, failure, quorate, serve } from "../../testing/fixtures.ts";

const NO_HASH = `0x${"5e".repeat(32)}`;

const chains = await startBridgeChains();
const { source, destination, payer, owner, heir, guardians, cluster } = chains;
const { scratch, mine, skipDelay, save, deployCluster, stage } = chains;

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

/** The destination, unless `answerOf` gives another answer. */
function serveChanged(answerOf) {
  return serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const answer =
      (await answerOf(method, params)) ?? (await askRpc(destination.rpcUrl, method, params));
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
}

const wordOf = (number) => `0x${number.toString(16).padStart(64, "0")}`;

/** An observer's configuration with a route for each bridge, and one guardian for all. */
function saveRoutes(bridges) {
  const keyFile = save("guardian.key", guardians[0].privateKey);
  const watch = { rpcUrls: [destination.rpcUrl], startBlock: 0, keyFile };
  const routes = Object.entries(bridges).map(([name, { config }]) => ({ name, ...config, watch }));
  return save("routes.json", { routes });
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

  test("does not call a log paid whose KEY a forgery has spent at a QuorateLogConsumer", async () => {
    const bridge = await stage(deployBridge);
    const log = await bridge.finalDeposit(1n);
    await bridge.recordAndPresent({ ...log, data: `${log.data.slice(0, -1)}2` });
    expect(await bridge.ask("deposit", log.transactionHash, "--wait")).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/displaced: a forged log[^]*must be replaced/),
    });
  });

  test("says why a hash is no deposit", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(1n);
    const { hash: payment } = await bridge.recordAndPresent(log);
    const { hash: record } = await cluster.record(bridge.route, log, 2);
    const other = await (await stage()).finalDeposit(1n);
    const send = async (to, more = {}) => {
      const transaction = { from: source.accounts[1].address, to, gas: "0x30000", ...more };
      const { result } = await askRpc(source.rpcUrl, "eth_sendTransaction", [transaction]);
      await mine(source);
      return result;
    };
    const [reverted, unrelated] = [await send(bridge.route.source), await send(RECIPIENT)];
    // Now the vault accepts any call, and emits nothing.
    await askRpc(source.rpcUrl, "anvil_setCode", [bridge.route.source, "0x00"]);
    const stranded = await send(bridge.route.source, { value: "0xde0b6b3a7640000" });
    for (const [hash, code, words] of [
      [NO_HASH.slice(0, -1), 2, "0x and 64 hexadecimal digits"],
      [NO_HASH, 1, "chain 1001 has no such transaction. It is on another chain"],
      [record, 1, "is on chain 1002, the destination"],
      [payment, 1, `Look up ${log.transactionHash}`],
      [other.transactionHash, 1, "belongs to another route"],
      [reverted, 1, "It has reverted"],
      [unrelated, 1, `It succeeded, and was sent to ${RECIPIENT}`],
      [stranded, 1, "sent 1 native to that contract without making a deposit"],
      [await send(bridge.route.source), 1, "called a function of that contract that makes no"],
    ])
      expect(await bridge.ask("deposit", hash)).toEqual(failure(code, words));
  });

  test("needs only the guard and endpoints, and shows amount and recipient", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(500n);
    const place = ["--guard", bridge.route.consumer, "--rpc", destination.rpcUrl];
    const ask = (...flags) => quorate("deposit", log.transactionHash, ...place, ...flags);
    expect(await ask()).toEqual(failure(2, "source chain 1001: give --source-rpc"));
    const said = async () => (await ask("--source-rpc", source.rpcUrl)).stdout;
    expect(await said()).toMatch(/not final[^]*asks +0.0000000000000005 native for 0x(ab){20}/);
    // The route's finality is weaker than the tag `finalized`, which the command assumes.
    await bridge.recordAndPresent(log);
    const pays = "pays +0.0000000000000005 native to 0x(ab){20}";
    expect(await said()).toMatch(new RegExp(`held until[^]*${pays}`));
    await skipDelay();
    await bridge.present(log, 1);
    expect(await said()).toMatch(new RegExp(`paid in[^]*${pays}`));
  });

  test("takes the bridge file with endpoints, as the owner's commands do", async () => {
    const bridge = await stage();
    const log = await bridge.finalDeposit(5n);
    const { rpcUrls: _own, ...route } = bridge.config.source;
    const file = save("bridge.json", {
      name: "coins",
      source: route,
      destination: { chainId: destination.chainId },
      guard: { owner: owner.address, delay: "1h", guardians: { a: RECIPIENT }, allowances: [] },
      deployment: { address: bridge.route.consumer, block: 0 },
    });
    const ask = (...words) => bridge.askWith(file, ...words, "--rpc", destination.rpcUrl);
    expect(await bridge.askWith(file, "guard", "status")).toEqual(
      failure(2, "give those of chain 1002 with --rpc"),
    );
    expect(await ask("deposit", log.transactionHash)).toEqual(failure(2, "with --source-rpc"));
    const found = await ask("deposit", log.transactionHash, "--source-rpc", source.rpcUrl);
    expect(found.stdout).toMatch(/log 0 +unrecorded/);
    const raise = ["set-allowance", "native", "--capacity", "50 tokens", "--refill", "24h"];
    const { calls } = JSON.parse((await ask("guard", ...raise, "--json")).stdout);
    await bridge.send(calls[0].data, owner.privateKey);
    expect((await ask("guard", "status")).stdout).toMatch(/setAllowance\(.*\): 50 native$/);
    expect(await bridge.askWith(file, "doctor")).toEqual(failure(1, "quorate bridge check"));
  });

  test("finds a deposit's route among several, and says if the route has ended", async () => {
    const [first, second] = [await stage(), await stage()];
    const { transactionHash } = await second.finalDeposit(1n);
    const ask = (hash) => quorate("deposit", hash, "--config", saveRoutes({ first, second }));
    expect((await ask(transactionHash)).stdout).toContain(second.route.consumer.toLowerCase());
    expect(await ask(NO_HASH)).toEqual(failure(1, "no such transaction"));
    Object.assign(second.config.source, { endBlock: 0 });
    expect((await ask(transactionHash)).stdout).toMatch(/excluded[^]*source.endBlock/);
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
    const node = await serve(({ url }, response) => {
      const code = url?.startsWith("/v1/questions") ? "QUESTION_UNKNOWN" : "TX_UNKNOWN";
      response.writeHead(404, { "content-type": "application/json" });
      response.end(JSON.stringify({ error: { code, message: "unknown" } }));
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
    expect(await pause("--key-file", strangers)).toEqual(failure(1, "is not a guardian"));
    expect((await pause("--key-file", keyFiles[0])).stdout).toContain(
      "is paused in transaction 0x",
    );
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
    expect((await bridge.ask("guard", "resume")).stderr).toContain("3 of 3 guardians can't pause");
    expect(await bridge.carryOut("rearm")).toEqual(["rearm", "rearm", "rearm"]);
  });

  test("pauses all routes from one account, and goes on if one fails", async () => {
    const bridges = { plain: await stage(deployBridge), a: await stage(), b: await stage() };
    const words = ["--config", saveRoutes(bridges), "--json"];
    const routesOf = async (...command) => {
      const { code, stdout } = await quorate("guard", ...command, ...words);
      return [code, ...JSON.parse(stdout).routes];
    };
    const failed = { route: "plain", problem: expect.stringContaining("has no QuorateGuard") };
    const printed = await quorate("guard", "pause", "--print", ...words);
    expect([printed.code, JSON.parse(printed.stdout).calls.length]).toEqual([1, 2]);
    const sent = { paused: true, transactionHash: expect.any(String) };
    expect(await routesOf("pause")).toMatchObject([1, failed, { route: "a", ...sent }, sent]);
    expect(await routesOf("status")).toMatchObject([1, failed, { paused: true }, { paused: true }]);
  });

  test("prints the pauses of one chain only, and says how to get the others", async () => {
    const [a, b] = [await stage(), await stage()];
    const other = await serveChanged((method) =>
      method === "eth_chainId" ? { result: "0x309" } : undefined,
    );
    const rpcUrls = [other];
    const keyFile = save("guardian.key", guardians[0].privateKey);
    const routes = [
      { name: "a", ...a.config, watch: { rpcUrls: [destination.rpcUrl], startBlock: 0, keyFile } },
      {
        name: "b",
        ...b.config,
        destination: { ...b.config.destination, chainId: 777 },
        watch: { rpcUrls, startBlock: 0, keyFile },
      },
    ];
    routes.push({ ...routes[0], name: "same-guard" });
    const words = ["guard", "pause", "--print", "--json", "--config", save("two.json", { routes })];
    const both = await quorate(...words);
    expect([both.code, JSON.parse(both.stdout).calls.length]).toEqual([1, 1]);
    expect(both.stderr).toMatch(/NOT paused.* chain 777.* --route b/);
    const second = await quorate(...words, "--route", "b");
    expect([second.code, JSON.parse(second.stdout).chainId]).toEqual([0, 777]);
  });

  const isPausedView = (method, params) => method === "eth_call" && params[0].data === "0x5c975abb";
  /** The other endpoint is healthy, and comes second. @returns what the command warns of */
  const pauseBeside = async (faultOf) => {
    const bridge = await stage();
    const faulty = await serveChanged(await faultOf());
    const key = save("guardian.key", guardians[0].privateKey);
    const flags = ["--key-file", key, "--rpc", `${faulty},${destination.rpcUrl}`, "--json"];
    const { code, stdout, stderr } = await bridge.ask("guard", "pause", ...flags);
    expect(code, stderr).toBe(0);
    const { pause } = await bridge.read("guard", "status");
    expect(JSON.parse(stdout).transactionHash).toBe(pause.transactionHash);
    return stderr;
  };

  test("pauses although one of two endpoints says that it is paused already", async () => {
    await pauseBeside(
      () => (method, params) => (isPausedView(method, params) ? { result: wordOf(1) } : null),
    );
  });

  test("pauses although one of two endpoints lies about the nonce", {
    tags: ["slow"],
  }, async () => {
    await pauseBeside(
      () => (method) => (method === "eth_getTransactionCount" && { result: "0x999" }) || null,
    );
  });

  test("pauses with --guard although the quicker endpoint names another chain", async () => {
    const bridge = await stage();
    const liar = await serveChanged((method, params) => {
      if (method === "eth_chainId") return { result: "0x1" };
      return isPausedView(method, params) ? { result: wordOf(1) } : null;
    });
    const slow = await serveChanged((method) => (method === "eth_chainId" ? sleep(200) : null));
    const place = ["--guard", bridge.route.consumer, "--rpc", `${liar},${slow}`];
    await done(
      "guard",
      "pause",
      ...place,
      "--key-file",
      save("guardian.key", guardians[0].privateKey),
    );
    expect(await bridge.guard.isPaused()).toBe(true);
  });

  test("pauses although one of two endpoints is dead, and says so", async () => {
    const error = { code: -32_000, message: "out of order" };
    expect(await pauseBeside(() => () => ({ error }))).toMatch(/no majority.*out of order/);
  });

  test("pauses although one of two endpoints is stalled", { tags: ["slow"] }, async () => {
    const stalled = async () => {
      const { result: head } = await askRpc(destination.rpcUrl, "eth_blockNumber", []);
      const own = {
        eth_blockNumber: head,
        eth_getTransactionReceipt: null,
        eth_sendRawTransaction: NO_HASH,
      };
      const pinned = (param) => (param === "latest" || param === "pending" ? head : param);
      return (method, params) =>
        method in own
          ? { result: own[method] }
          : askRpc(destination.rpcUrl, method, params.map(pinned));
    };
    expect(await pauseBeside(stalled)).toMatch(/no majority.*shows it paying/);
  });

  test("a pause outlasts a provider's refusals, and tells of each at once", async () => {
    const bridge = await stage();
    const refusals = new Map([
      ["eth_getTransactionCount", "internal error"],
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
    expect((await bridge.ask("guard", "status")).stdout).toMatch(
      /^0x\w{64} +0.000000000000009 native +native .* 0x(ab){20} +0x(5e){32}$/m,
    );

    await bridge.carryOut("pause", "--print");
    expect(await bridge.ask("guard", "resume")).toEqual(
      failure(1, "a forged payment or hold remains"),
    );
    expect((await bridge.read("guard", "resume", "--skip-check")).calls).toHaveLength(1);
    const place = ["--guard", bridge.route.consumer, "--rpc", destination.rpcUrl];
    expect(await quorate("guard", "resume", ...place)).toEqual(failure(1, "give --source-rpc"));
    const next = await deployCluster("second");
    const move = ["move", "--recorder", next.recorder, "--cluster-id", "second"];
    const printed = await bridge.read("guard", ...move);
    const { route } = bridge;
    expect(printed.forged).toEqual([
      { key: logKeyOf(route, dust), logHash: logHashOf(route, dust) },
    ]);
    expect(printed.startBlock).toBe(
      (await bridge.read("deposit", displaced.transactionHash)).block,
    );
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

    await mine(source);
    const check = async () => {
      const { code, findings } = await bridge.read("guard", "check");
      return [code, ...findings.map(({ verdict, isOld }) => `${isOld ? "old" : "new"} ${verdict}`)];
    };
    expect(await check()).toEqual([0, "old invented"]);
    await bridge.recordAndPresent({ ...paid, ordinal: 2, data: wordOf(1) }, next);
    expect(await check()).toEqual([1, "old invented", "new invented"]);
    expect((await bridge.ask("guard", "check")).stdout).toMatch(
      /^Old[^]*^New:\n.*\ninvented +paid +20.*\n\ninvented: a forgery/m,
    );
  });

  test("a cancelled forgery still stops a resumption, because its record stands", async () => {
    const bridge = await stage();
    const forged = { ...(await bridge.finalDeposit(1n)), data: wordOf(9_000) };
    await bridge.recordAndPresent(forged);
    await bridge.carryOut("pause", "--print");
    await bridge.carryOut("cancel", logHashOf(bridge.route, forged));
    expect(await bridge.ask("guard", "resume")).toEqual(
      failure(1, "forged payment or hold remains"),
    );
  });

  test("a payment fails the check while it is not final, is late, or displaces a deposit", async () => {
    const bridge = await stage();
    const next = await deployCluster("third");
    const move = ["move", "--recorder", next.recorder, "--cluster-id", "third", "--skip-check"];
    const { firstSourceBlock } = await bridge.read("guard", "status");
    expect((await bridge.read("guard", ...move)).startBlock).toBe(firstSourceBlock);
    const log = await bridge.deposit(RECIPIENT, 5n);
    await bridge.recordAndPresent(log);
    await bridge.send(guardCalls.pause(), owner.privateKey);
    expect(await bridge.ask("guard", "resume")).toEqual(failure(1, "can't be verified"));
    await bridge.send(guardCalls.resume(), owner.privateKey);

    await bridge.recordAndPresent({ ...(await bridge.finalDeposit(6n)), data: wordOf(1) });
    const ended = { ...bridge.config.source, endBlock: firstSourceBlock };
    const file = save("ended.json", { ...bridge.config, source: ended });
    const late = await bridge.askWith(file, "guard", "check", "--rpc", destination.rpcUrl);
    expect(late.stdout).toMatch(/^late +paid/m);
    await bridge.carryOut(...move);
    expect(await bridge.read("guard", "check")).toMatchObject({
      code: 1,
      findings: [{ verdict: "displacing", isOld: true }],
    });
  });

  test("endpoints that omit logs, or are stalled, rule out no theft", async () => {
    const bridge = await stage();
    const ask = (method, ...params) => askRpc(destination.rpcUrl, method, params);
    const before = (await ask("eth_blockNumber")).result;
    await bridge.recordAndPresent({ ...(await bridge.finalDeposit(1n)), data: wordOf(2) });
    const serveLogs = (keeps) =>
      serveChanged(async (method, params) => {
        if (method !== "eth_getLogs") return null;
        return { result: (await ask(method, ...params)).result.filter(keeps) };
      });
    const stalled = await serveChanged((method, [at]) =>
      method === "eth_getBlockByNumber" && at === "latest" ? ask(method, before, false) : null,
    );
    const longAhead = await serveChanged(async (method, [at]) => {
      if (method !== "eth_getBlockByNumber" || Number(at) !== Number(before) + 1) return null;
      return { result: { ...(await ask(method, at, false)).result, timestamp: "0x1" } };
    });
    for (const [rpc, why] of [
      [await serveLogs(() => false), "lack the guard's deployment"],
      [`${stalled},${longAhead}`, "stalled endpoints hide"],
    ])
      expect(await bridge.read("guard", "check", "--rpc", rpc)).toMatchObject({
        code: 1,
        findings: [],
        incomplete: expect.stringContaining(why),
      });
    await bridge.send(guardCalls.pause(), owner.privateKey);
    const lagging = await serveLogs(({ blockNumber }) => Number(blockNumber) <= Number(before));
    expect(await bridge.ask("guard", "resume", "--rpc", lagging)).toEqual(
      failure(1, "a theft is not ruled out: the endpoints' logs lack the guard's present pause"),
    );
  });

  test("exports each deposit with its payment, and says of payments without one", async () => {
    const bridge = await stage();
    const logs = [];
    for (const amount of [5n, 500n, 6n, 7n]) logs.push(await bridge.finalDeposit(amount));
    const { hash } = await bridge.recordAndPresent(logs[0]);
    await bridge.recordAndPresent(logs[1]);
    await bridge.recordAndPresent({ ...logs[2], data: wordOf(1) });
    const { stdout, stderr } = await bridge.ask("guard", "export", "--format", "jsonl");
    const rows = stdout
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    expect(rows).toMatchObject([
      {
        state: "paid",
        recipient: RECIPIENT,
        amount: "5",
        tokens: "0.000000000000000005",
        paymentTransaction: hash,
      },
      { state: "held", amount: "500", paymentTransaction: null },
      { state: "displaced", loggedAmount: "6", amount: null, paymentTransaction: null },
      { state: "unpaid", loggedRecipient: RECIPIENT, sourceTransaction: logs[3].transactionHash },
    ]);
    expect(stderr).toContain("1 payments of the guard belong to no listed deposit");
    const csv = await bridge.ask("guard", "export", "--from-source-block", rows[3].sourceBlock);
    expect(csv.stdout.trim().split("\n")).toEqual([
      Object.keys(rows[3]).join(),
      Object.values<string | null>(rows[3])
        .map((cell) => (cell === null ? "" : `"'${cell}"`))
        .join(),
    ]);
  });

  test("an owner's call shows the old and the new value, and warns of a slip", async () => {
    const bridge = await stage(deployGuardedBridge, {
      allowanceWei: 30n * 10n ** 18n,
      fundsWei: 0n,
    });
    const ask = (...words) => bridge.ask("guard", ...words);
    expect((await ask("status")).stdout).toMatch(/30 native .* 0 native: empty. Rule out a theft/);
    const allow = (asset, capacity, ...flags) =>
      ask("set-allowance", asset, "--capacity", capacity, "--refill", "24h", ...flags);
    expect((await allow("native", "50")).stderr).toMatch(
      /warning: it cuts the capacity.*30 native per 1d → 0.0+5 native/,
    );
    const raise = await allow("native", "50 tokens", "--safe", scratch("raise.json"));
    expect(raise.stdout).toContain("30 native per 1d → 50 native per 1d");
    expect(raise.stderr).not.toContain("warning");
    const inFile = (name) =>
      JSON.parse(readFileSync(scratch(name), "utf8")).transactions.map(({ data }) => data);
    expect([inFile("raise.announce.json"), inFile("raise.json")]).toEqual(
      Array.from(raise.stdout.matchAll(/^data +(\w+)/gm), ([, data]) => [data]),
    );
    expect(await allow("native", "20 tokens", "--safe", scratch("raise.json"))).toEqual(
      failure(1, "raise.announce.json belongs to an earlier call"),
    );
    expect(await allow("native", "1,500 tokens")).toEqual(failure(2, "without commas"));
    expect((await allow(RECIPIENT, "5")).stderr).toContain("has no code");

    const charter = save(
      "charter.json",
      charterToJson({ charter: cluster.charter, signatures: [] }),
    );
    const move = (id, ...flags) =>
      ask("move", "--recorder", cluster.recorder, "--cluster-id", id, ...flags);
    expect((await move("frist")).stderr).toContain("may not know the cluster id frist");
    expect(await move("frist", "--charter", charter)).toEqual(
      failure(1, "is first, and not frist"),
    );
    expect((await move("first", "--charter", charter)).code).toBe(0);
  });

  test("prints an announcement for exactly those changes that need one", async () => {
    const bridge = await stage();
    const { carryOut, ask, read } = bridge;
    const allowance = (capacity, refill) =>
      carryOut("set-allowance", "native", "--capacity", capacity, "--refill", refill);
    expect(await allowance("50", "24h")).toEqual(["setAllowance"]);
    expect(await allowance("40", "1h")).toEqual(["announce", "setAllowance"]);
    expect(await ask("guard", "set-delay", "30m")).toEqual(failure(1, "little time"));
    expect(await carryOut("set-delay", "30m", "--allow-mismatch", "guard.delay")).toEqual([
      "announce",
      "setDelay",
    ]);
    expect(await carryOut("set-delay", "1h")).toEqual(["setDelay"]);
    await carryOut("set-guardians", guardians[1].address, owner.address);
    expect(await bridge.ask("guard", "set-owner", heir.address)).toEqual(failure(1, "single key"));
    await carryOut("set-owner", heir.address, "--allow-mismatch", "guard.owner");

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
      [
        `move --recorder ${RECIPIENT} --cluster-id x`,
        1,
        "is not the recorder of a 256-bit cluster",
      ],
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
