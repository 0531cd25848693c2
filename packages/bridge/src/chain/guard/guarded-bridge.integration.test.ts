import { expect, test } from "vitest";
import { encodeFunctionData } from "viem";
import { openWallet } from "../setup/wallet.ts";
import { attemptIdOf, logHashOf, logKeyOf } from "../consumer/ids.ts";
import { useAnvilWorld } from "../../../../evm/src/testing/anvil-world.ts";
import { deployGuardedBridge } from "../setup/deploy-guarded-bridge.ts";
import { guardCalls } from "./guard-calls.ts";
import { mockRecorderAbi, mockRecorderBytecode } from "./guard.generated.ts";

const world = await useAnvilWorld();
const account = (index) => ({ rpcUrl: world.anvil.rpcUrl, ...world.anvil.accounts[index] });

test("the example bridge pays, holds and pauses", async () => {
  const wallet = await openWallet(account(2));
  const { contractAddress: recorder } = await wallet.transact({ data: mockRecorderBytecode });
  const bridge = await deployGuardedBridge({
    source: account(3),
    destination: account(4),
    recorder,
    clusterId: "dev",
    fundsWei: 1000n,
    owner: account(5).address,
    guardians: [account(6).address],
    delaySeconds: 3600,
    allowanceWei: 100n,
    refillSeconds: 86_400,
    firstSourceBlock: 7,
  });
  const to = `0x${"ab".repeat(20)}`;
  const present = async (amount) => {
    const log = await bridge.deposit(to, amount);
    const args = ["dev", attemptIdOf(logKeyOf(bridge.route, log), 2), logHashOf(bridge.route, log)];
    const data = encodeFunctionData({ abi: mockRecorderAbi, functionName: "setResult", args });
    await wallet.transact({ to: recorder, data });
    return { log, ...(await bridge.present(log, await bridge.recordedAttempt(log))) };
  };
  expect((await present(60n)).events).toMatchObject([{ kind: "paid", to, amount: 60n }]);
  const held = await present(60n);
  expect(await bridge.guard.stateOf(held.log)).toMatchObject({ state: "held", isPaused: false });
  expect(await bridge.present(held.log, 2)).toEqual({ kind: "refused", error: "StillHeld" });
  await bridge.send(guardCalls.pause(), account(6).privateKey);
  expect((await bridge.events()).map(({ kind }) => kind)).toEqual(["paid", "held", "paused"]);
  expect(await bridge.balanceWei(to)).toBe(60n);
  expect(await bridge.guard.origin()).toMatchObject({ firstSourceBlock: 7 });
});
