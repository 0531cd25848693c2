// The owner's printed calls, with a real observer and relay, and with Safe's own contracts.

import { existsSync, readFileSync } from "node:fs";
import {
  attemptIdOf,
  deployGuardedBridge,
  guardCalls,
  logHashOf,
  logKeyOf,
} from "@quorate/bridge/chain";
import { observerSchema } from "@quorate/platform/settings";
import { systemClock } from "@quorate/platform/telemetry";
import { memoryLogger } from "@quorate/testkit";
import { expect, test } from "vitest";
import { readConsumer } from "../../../packages/bridge/src/chain/consumer/read-consumer.ts";
import { runObserver } from "../../../packages/bridge/src/observer/run-observer.ts";
import { ScriptedNode } from "../../../packages/bridge/src/observer/testing/scripted-node.ts";
import { startBridgeChains } from "../../../packages/cli/src/testing/bridge-stage.ts";
import { done, failure } from "../../../packages/cli/src/testing/fixtures.ts";
import { deploySafe } from "../../kit/safe.ts";

const { scratch, destination, heir, guardians, save, skipDelay, deployCluster, stage } =
  await startBridgeChains();

test("after a move, observers start at the printed block, and an earlier held deposit is paid", async () => {
  const bridge = await stage();
  const { route, config } = bridge;
  const paid = await bridge.finalDeposit(1n);
  const held = await bridge.finalDeposit(500n);
  const later = await bridge.finalDeposit(2n);
  for (const log of [paid, held, later]) await bridge.recordAndPresent(log);
  const blockOf = async (log) => (await bridge.read("deposit", log.transactionHash)).block;
  const sourceFrom = (startBlock) => ({ ...config.source, startBlock, pollMs: 50, idlePollMs: 50 });

  /** The votes of an observer that keeps its file, up to that on the last deposit. */
  const votesFrom = async (startBlock) => {
    const node = await new ScriptedNode().start();
    const chain = { rpcUrls: [destination.rpcUrl], chainId: route.destinationChainId };
    const look = await readConsumer(chain, route.consumer, { clock: systemClock() });
    node.consumer = { chainId: chain.chainId, ...look };
    const settings = observerSchema.parse({
      ...config,
      source: sourceFrom(startBlock),
      node: { url: node.url, tokenFile: save("vote.token", `qrt_vote_${"x".repeat(43)}`) },
      stateFile: scratch("observer.db"),
    });
    const stop = new AbortController();
    const running = runObserver(settings, { logger: memoryLogger(), signal: stop.signal });
    const votedOn = (log) =>
      node.votes.some(
        ({ txId, value }) =>
          txId === attemptIdOf(logKeyOf(route, log), 1) &&
          BigInt(value) === BigInt(logHashOf(route, log)),
      );
    const logs = [paid, held, later];
    const expected = [];
    for (const log of logs) if ((await blockOf(log)) >= startBlock) expected.push(log);
    await expect.poll(() => expected.every(votedOn)).toBe(true);
    stop.abort();
    await running;
    return logs.filter(votedOn);
  };

  // The trustees have raised their start past the hold, which was confirmed.
  const raised = await blockOf(later);
  expect(await votesFrom(raised)).toEqual([later]);
  const next = await deployCluster("second");
  const move = ["move", "--recorder", next.recorder, "--cluster-id", "second"];
  const relayFrom = (startBlock) =>
    save("relay.json", {
      source: sourceFrom(startBlock),
      destination: { ...config.destination, rpcUrls: [destination.rpcUrl], finality: 0 },
      payerKeyFile: save("payer.key", heir.privateKey),
    });
  const said = await bridge.askWith(relayFrom(raised), "guard", ...move);
  expect(said.stdout).toContain("settled by hand as unpaid");
  const printed = Number(/source.startBlock must be at most (\d+)/.exec(said.stdout)[1]);
  expect(printed).toBe(await blockOf(held));
  expect(said.stderr).toContain(
    `block ${printed} is below the present source.startBlock ${raised}`,
  );
  await bridge.carryOut(...move);
  expect(await bridge.standingOf(held)).toMatchObject({ stage: "unrecorded" });

  const voted = await votesFrom(printed);
  expect(voted).toEqual([held, later]);
  for (const log of voted) await next.record(route, log);
  await bridge.present(held, 1);
  await skipDelay();
  await done("relay", held.transactionHash, "--config", relayFrom(printed));
  expect(await bridge.standingOf(held)).toMatchObject({ stage: "paid" });
  const after = await bridge.read("guard", ...move);
  expect(after.startBlock).toBeGreaterThan(raised);
});

test("a Safe executes the files of --safe", { tags: ["slow"] }, async () => {
  const safe = await deploySafe({ rpcUrl: destination.rpcUrl, ...heir });
  const bridge = await stage(deployGuardedBridge, { owner: safe.address });
  const filesOf = async (name, ...words) => {
    const { safeFiles } = await bridge.read("guard", ...words, "--safe", scratch(`${name}.json`));
    return safeFiles.map(({ file }) => file);
  };
  const execute = async (...words) => {
    const [first, second] = await filesOf(words[0], ...words);
    await safe.execute(first);
    if (second === undefined) return;
    expect([first, second]).toEqual(
      [`${words[0]}.announce.json`, `${words[0]}.json`].map((name) => scratch(name)),
    );
    await expect(safe.execute(second), "before the delay").rejects.toThrow("GS013");
    await skipDelay();
    await safe.execute(second);
  };

  for (const { privateKey } of guardians) {
    await bridge.send(guardCalls.pause(), privateKey);
    await execute("resume");
  }
  await execute("rearm");
  expect(JSON.parse(readFileSync(scratch("rearm.json"), "utf8")).transactions).toHaveLength(2);
  expect(existsSync(scratch("rearm.announce.json"))).toBe(false);
  await execute("set-allowance", "native", "--capacity", "2 tokens", "--refill", "24h");
  await execute("pause");
  const next = await deployCluster("third");
  await execute("move", "--recorder", next.recorder, "--cluster-id", "third");
  expect(await bridge.read("guard", "status")).toMatchObject({
    paused: true,
    clusterId: "third",
    allowances: [{ capacity: String(2n * 10n ** 18n) }],
    guardians: [{ isArmed: true }, { isArmed: true }, { isArmed: true }],
  });
  expect(await bridge.ask("guard", "resume", "--safe", save("own.json", {}))).toEqual(
    failure(1, "is not a Safe"),
  );
});
