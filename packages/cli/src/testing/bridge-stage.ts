// Guarded bridges on two local chains, for the tests of `deposit` and `guard`.

import { writeFileSync } from "node:fs";
import {
  attemptIdOf,
  DEPOSIT_EVENT,
  deployGuardedBridge,
  logHashOf,
  logKeyOf,
} from "@quorate/bridge/chain";
import { bytesToHex } from "@quorate/core";
import { askRpc, startAnvil } from "@quorate/dev/servers";
import {
  createCertificateSigner,
  createEvmChain,
  deployRecorder,
  recoverSigner,
  sendCall,
} from "@quorate/evm";
import { toolDependencies } from "@quorate/founding";
import { CHAIN_CLUSTER, deliveryOf, testCluster } from "@quorate/testkit";
import { afterAll, expect } from "vitest";
import { quorate, useScratch } from "./fixtures.ts";

export const DELAY = 3_600;
export const RECIPIENT = `0x${"ab".repeat(20)}`;

/** Await it at the file's top. */
export async function startBridgeChains() {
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
    return { recorder, clusterId, record, charter: cluster.set };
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
    const askWith = (other, ...words) => quorate(...words, "--config", other);
    const ask = (...words) => askWith(file, ...words);
    const read = async (...words) => {
      const { code, stdout, stderr } = await ask(...words, "--json");
      return { code, ...JSON.parse(stdout || expect.fail(stderr)) };
    };
    return {
      ...bridge,
      config,
      ask,
      askWith,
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

  return {
    scratch,
    source,
    destination,
    payer,
    owner,
    heir,
    guardians,
    cluster,
    mine,
    skipDelay,
    save,
    deployCluster,
    stage,
  };
}
