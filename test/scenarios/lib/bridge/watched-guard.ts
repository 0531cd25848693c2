import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  attemptIdOf,
  deployGuardedBridge,
  FIRST_ATTEMPT,
  logHashOf,
  logKeyOf,
  mockRecorderAbi,
  mockRecorderBytecode,
} from "@quorate/bridge/chain";
import type { LocalApp } from "@quorate/dev/cluster";
import { type AnvilServer, waitUntil } from "@quorate/dev/servers";
import { sendCall } from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { encodeFunctionData, getContractAddress } from "viem";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import { jsonRpc, quantity, readQuantity } from "../json-rpc.ts";
import type { ScenarioContext } from "../scenario.ts";
import { FINALITY, startObserver } from "./observer-process.ts";

const CLUSTER_ID = "beside-the-scenario";
const RECIPIENT = `0xd0${"1".repeat(38)}`;
const ALLOWANCE_WEI = 1_000_000n;
const PAYMENT_MS = 5_000;
/** Each third payment is held. */
const HELD_EVERY = 3;

interface Place {
  readonly context: ScenarioContext;
  readonly anvil: AnvilServer;
  /** The first two get a watch each. */
  readonly nodes: readonly LocalApp[];
}

/**
 * Does the work while a guard pays and holds true deposits under two watches, which must verify all and
 * never pause. Vault and guard are on the scenario's chain, so the watches meet its pruned states and
 * its outages. One of them is also killed. A mock records the deposits, and the observers only watch.
 *
 * @returns the work's result, and the number of payments and holds
 */
export async function underWatches<T>(place: Place, work: () => Promise<T>): Promise<[T, number]> {
  const { signal } = place.context;
  const { bridge, watches, pay } = await startGuard(place);
  const [killed, steady] = watches;
  let hasEnded = false;
  const paying = async (): Promise<void> => {
    for (let count = 1; !hasEnded || count <= HELD_EVERY; count++) {
      // A transaction fails during the chain's outage.
      await pay(count % HELD_EVERY === 0 ? 2n * ALLOWANCE_WEI : 1n).catch(() => {});
      if (count % 5 === 0) await killed.restart({ loseState: count % 10 === 0 });
      await sleep(PAYMENT_MS, undefined, { signal });
    }
  };
  const both = [work().finally(() => (hasEnded = true)), paying()] as const;
  // A failure of the payments must not cut the work's own checks off.
  await Promise.allSettled(both);
  const [result] = await Promise.all(both);

  const kinds = (await bridge.events()).map(({ kind }) => kind);
  const isDone = async (): Promise<boolean> =>
    (await steady.metric("watch_verified_total")) >= kinds.length &&
    (await killed.metric("watch_can_pause")) === 1 &&
    (await killed.metric("watch_unverified")) === 0;
  assert(!(await bridge.guard.isPaused()), "a watch has paused the guard");
  await waitUntil(isDone, { what: "the watches to verify all", timeoutMs: 120_000, signal });
  assert(kinds.includes("paid") && kinds.includes("held"), "nothing was paid or held");
  assert(!(await bridge.guard.isPaused()), "a watch has paused the guard");
  return [result, kinds.length];
}

async function startGuard({ context, anvil: { rpcUrl, chainId }, nodes }: Place) {
  const [owner, depositor, presenter, ...guardians] = await Promise.all(
    Array.from({ length: 5 }, () => fundedAccount(rpcUrl)),
  );
  const payer = { rpcUrls: [rpcUrl], chainId, privateKey: owner.privateKey };
  const send = (to, data) => sendCall(payer, { to, data }, toolDependencies());
  await send(null, mockRecorderBytecode);
  const recorder = getContractAddress({ from: owner.address, nonce: 0n }).toLowerCase();
  const bridge = await deployGuardedBridge({
    source: { rpcUrl, ...depositor },
    destination: { rpcUrl, ...presenter },
    recorder,
    clusterId: CLUSTER_ID,
    fundsWei: 10n ** 18n,
    owner: owner.address,
    guardians: guardians.map(({ address }) => address),
    delaySeconds: 30 * 86_400,
    allowanceWei: ALLOWANCE_WEI,
    refillSeconds: 1,
  });
  const watches = await Promise.all(
    guardians.map(async ({ privateKey }, at) => {
      const node = await inOwnFolder(nodes[at], context.directory);
      return await startObserver(node, bridge.route, [rpcUrl], { rpcUrls: [rpcUrl], privateKey });
    }),
  );
  for (const watch of watches) context.atEnd(() => watch.process().kill());

  const newest = () => readQuantity(rpcUrl, "eth_blockNumber", []);
  const pay = async (amountWei: bigint): Promise<void> => {
    const log = await bridge.deposit(RECIPIENT, amountWei);
    const final = (await newest()) + BigInt(FINALITY);
    while ((await newest()) < final) await sleep(250, undefined, { signal: context.signal });
    const id = attemptIdOf(logKeyOf(bridge.route, log), FIRST_ATTEMPT);
    const args = [CLUSTER_ID, id, BigInt(logHashOf(bridge.route, log))];
    const data = encodeFunctionData({ abi: mockRecorderAbi, functionName: "setResult", args });
    await send(recorder, data);
    await bridge.present(log, FIRST_ATTEMPT);
  };
  return { bridge, watches, pay };
}

async function fundedAccount(rpcUrl: string) {
  const privateKey = generatePrivateKey();
  const address = privateKeyToAddress(privateKey).toLowerCase();
  await jsonRpc(rpcUrl, "anvil_setBalance", [address, quantity(10n ** 20n)]);
  return { privateKey, address };
}

/** The node's own folder may hold another observer's files. */
async function inOwnFolder({ name, url, token }: LocalApp, directory: string) {
  const folder = join(directory, `watch-of-${name}`);
  await mkdir(folder);
  await writeFile(join(folder, "vote.token"), token, { mode: 0o600 });
  return { name, url, configFile: join(folder, "node.json") };
}
