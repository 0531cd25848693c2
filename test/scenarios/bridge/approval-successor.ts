import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts";
import * as built from "../../../packages/bridge/src/chain/guard/guard.generated.ts";
import { buildRelease, releaseOf } from "../../upgrade/lib/releases.ts";
import { deployGuard, editConfig } from "../lib/bridge/new-route.ts";
import { FINALITY, type ObserverProcess } from "../lib/bridge/observer-process.ts";
import { FUNDS_WEI, type RelayStage, setRelayStage } from "../lib/bridge/relay-stage.ts";
import { DEPOSIT_WEI } from "../lib/bridge/source-chain.ts";
import { quantity } from "../lib/json-rpc.ts";
import type { Scenario } from "../lib/scenario.ts";

/** Each guard gets this many deposits, one a second. */
const DEPOSITS = 12;
/** It covers half of them, and the others are held. */
const ALLOWANCE_WEI = (BigInt(DEPOSITS + 1) * DEPOSIT_WEI) / 2n;

export const scenario: Scenario = {
  name: "approval-successor",
  summary:
    "an approval guard replaces a guard of 0.4.0 while deposits go on, and each is paid once",
  short: false,
  play: async (context) => {
    const release = await buildRelease(releaseOf("0.4.0"), context.say);
    const stage = await setRelayStage(context, ALLOWANCE_WEI, release);
    const { bridge, source, observers, relays, until } = stage;
    const load = async (count: number): Promise<void> => {
      for (let left = count; left > 0; left--) await Promise.all([source.deposit(1), sleep(1_000)]);
    };
    // A deposit takes one block, and those that make it final. The old guard's last one is in this block.
    const head = Number(await source.call("eth_blockNumber"));
    const endBlock = head + (DEPOSITS - 1) * (FINALITY + 1) + 1;
    const [consumer] = await Promise.all([replaceGuard(stage, endBlock), load(DEPOSITS - 1)]);
    await load(DEPOSITS + 1);

    const unapproved = (): Promise<number> => relays[1].metric("unapproved_holds");
    await until(
      "the relay to meet a hold that lacks an approval",
      async () => (await unapproved()) > 0,
    );
    await startWatch(stage, observers.at(-1));
    const amounts = [...source.owed.values()];
    const owed = new Map([
      [bridge.route.consumer, sum(amounts.slice(0, DEPOSITS))],
      [consumer, sum(amounts.slice(DEPOSITS))],
    ]);
    const paidBy = async (guard: string) => FUNDS_WEI - (await bridge.balanceWei(guard));
    for (const [guard, wei] of owed)
      await until(`the payments of ${guard}`, async () => (await paidBy(guard)) >= wei);

    const problems: string[] = [];
    for (const [guard, wei] of owed)
      if ((await paidBy(guard)) !== wei) problems.push(`${guard} has paid more than ${wei}`);
    for (const [to, wei] of source.owed)
      if ((await bridge.balanceWei(to)) !== wei) problems.push(`${to} does not hold ${wei}`);
    for (const log of (await bridge.deposits()).slice(DEPOSITS))
      if ((await bridge.recordedAttempt(log)) !== null)
        problems.push(`${log.transactionHash} is after the end, but the old guard could pay it`);
    if ((await relays[1].metric("steps_total", { stage: "parked" })) > 0)
      problems.push("the new guard's relay has parked a payment");
    return { problems, detail: { endBlock, deposits: source.owed.size } };
  },
};

/** Deploys the successor, and restarts each process with it. The last trustee has no watch yet. @returns its address */
async function replaceGuard(stage: RelayStage, endBlock: number): Promise<string> {
  const { bridge, cluster, observers, relays } = stage;
  const startBlock = endBlock + 1;
  const contract = { abi: built.approvalPayoutAbi, bytecode: built.approvalPayoutBytecode };
  const consumer = await deployGuard(stage, contract, {
    source: bridge.route.source,
    firstSourceBlock: startBlock,
    guardians: await Promise.all(observers.map((observer) => makeGuardian(stage, observer))),
    allowanceWei: ALLOWANCE_WEI,
    approvalsRequired: cluster.threshold + 1,
  });
  const routes = [
    { name: "old", source: { endBlock }, stateFile: "observer.db" },
    { name: "new", source: { startBlock }, destination: { consumer } },
  ];
  for (const observer of observers) {
    await editConfig(observer, (config) => ({ ...config, routes }));
    await (observer === observers.at(-1) ? observer.restart() : startWatch(stage, observer));
  }
  // The other relay keeps the old route without an end, as a third party's may.
  await editConfig(relays[1], (config) => ({
    ...config,
    source: { ...config.source, startBlock },
    destination: { ...config.destination, consumer },
  }));
  await relays[1].restart();
  return consumer;
}

/** Gives an observer a funded guardian key. @returns its address */
async function makeGuardian(
  { destination }: RelayStage,
  { configFile }: ObserverProcess,
): Promise<string> {
  const privateKey = generatePrivateKey();
  const address = privateKeyToAddress(privateKey);
  await writeFile(join(dirname(configFile), "guardian.key"), privateKey, { mode: 0o600 });
  await destination.call("anvil_setBalance", address, quantity(FUNDS_WEI));
  return address;
}

async function startWatch({ cluster }: RelayStage, observer: ObserverProcess): Promise<void> {
  const watch = { rpcUrls: [cluster.places.rpcUrl], startBlock: 0, pollMs: 1_000 };
  await editConfig(observer, ({ routes: [old, successor], ...shared }) => ({
    ...shared,
    routes: [old, { ...successor, watch }],
  }));
  await observer.restart();
}

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => a + b, 0n);
