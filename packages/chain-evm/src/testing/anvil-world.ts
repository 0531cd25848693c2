import { parseTxId, type ResultItem, recordKeyOf, unwrap } from "@quorate/core";
import { startAnvil, waitUntil } from "@quorate/devkit";
import type { ChainReceipt, Hex } from "@quorate/ports";
import {
  CHAIN_CLUSTER,
  deliveryOf,
  type TestCluster,
  type TestClusterOptions,
  testCluster,
} from "@quorate/testkit";
import { afterAll, expect } from "vitest";

import { createCertificateSigner, recoverSigner } from "../signer/certificate-signer.ts";
import { deployRecorder } from "../deploy.ts";
import { createEvmChain, type EvmChainOptions } from "../client/evm-chain.ts";
import { addressHex, parseHex } from "../rpc/hex.ts";
import { createLocalSigner } from "../signer/local-signer.ts";
import { createListLogger, rpc, systemClock } from "./test-world.ts";

export type AnvilWorld = Awaited<ReturnType<typeof useAnvilWorld>>;

/** A cluster whose trustees have real EVM keys. */
export function evmCluster(options: TestClusterOptions): TestCluster {
  return testCluster({
    ...options,
    evm: {
      certifierOf: (seed) =>
        createCertificateSigner({ privateKey: Buffer.from(seed).toString("hex") }),
      recover: recoverSigner,
    },
  });
}

// A reorg must not reach the deployment, or it would take the contract away.
const BLOCKS_AFTER_DEPLOYMENT = "0x10";

/** Starts an Anvil with the contract on it, for all tests of a file. */
export async function useAnvilWorld() {
  const anvil = await startAnvil({ chainId: 31_337 });
  afterAll(() => anvil.stop());
  const [deployer, sender] = anvil.accounts;
  if (deployer === undefined || sender === undefined) throw new Error("anvil has no accounts");
  const submitter = createLocalSigner({ privateKey: sender.privateKey });
  const cluster = evmCluster(CHAIN_CLUSTER);
  const recorder = await deployRecorder(
    { rpcUrls: [anvil.rpcUrl], chainId: anvil.chainId, privateKey: deployer.privateKey },
    { first: cluster.set },
    { clock: systemClock, logger: createListLogger() },
  );
  const call = (method: string, ...params: unknown[]) => rpc(anvil.rpcUrl, method, ...params);
  await call("anvil_mine", BLOCKS_AFTER_DEPLOYMENT);

  /** A client of the same contract, with other options. */
  const connect = (options: Partial<EvmChainOptions> = {}) =>
    createEvmChain(
      {
        rpcUrls: [anvil.rpcUrl],
        chainId: anvil.chainId,
        contractAddress: recorder.address,
        clusterId: cluster.set.clusterId,
        timeoutMs: 10_000,
        headPollIntervalMs: 20,
        ...options,
      },
      { clock: systemClock, logger: createListLogger() },
    );
  const chain = connect();
  await chain.start();

  /** A batch with signatures of as many trustees as must, or of those given by index. */
  const delivery = (items: readonly ResultItem[], by?: readonly number[]) =>
    deliveryOf(cluster, items, chain.domain, by);

  /** Signs the submitter's transaction with a batch, without sending it. */
  const sign = async (items: readonly ResultItem[], { gasLimit }: { gasLimit?: bigint } = {}) => {
    const batch = delivery(items);
    return await submitter.sign({
      chainId: anvil.chainId,
      nonce: await chain.transactionCount(submitter.address, "pending"),
      to: recorder.address,
      data: chain.encodeDelivery(batch),
      valueWei: 0n,
      gasLimit: gasLimit ?? (await chain.simulateDelivery(submitter.address, batch)).gasLimit,
      fees: await chain.suggestFees(),
    });
  };

  /** Waits until the transaction is in a block: Anvil answers a send a moment before it mines. */
  const mined = async (hash: Hex, reader = chain): Promise<ChainReceipt> => {
    const isMined = async (): Promise<boolean> => (await reader.receipt(hash)) !== null;
    await waitUntil(isMined, { timeoutMs: 10_000, what: `the receipt of ${hash}` });
    return (await reader.receipt(hash)) ?? expect.fail("the receipt is gone");
  };

  return {
    anvil,
    recorder,
    chain,
    cluster,
    submitter,
    connect,
    delivery,
    sign,
    mined,
    rpc: call,
    record: async (items: readonly ResultItem[]) => {
      const { hash, raw } = await sign(items);
      const outcome = await chain.send(raw);
      if (outcome.kind !== "accepted") throw new Error(`not accepted: ${outcome.detail}`);
      return await mined(hash);
    },
    /** Sends a call of the contract as it is, or of another one. */
    transact: async (data: Hex, { to = recorder.address, valueWei = 0n } = {}) => {
      const hash = await call("eth_sendTransaction", {
        from: addressHex(submitter.address),
        to: addressHex(to),
        data,
        gas: "0x1000000",
        value: `0x${valueWei.toString(16)}`,
      });
      const parsed = parseHex(hash);
      if (parsed === null) throw new Error("anvil answered no hash");
      return await mined(parsed, connect({ contractAddress: to }));
    },
    keyOf: (txId: string) => recordKeyOf(cluster.set.clusterId, unwrap(parseTxId(txId))),
    recordOf: async (txId: string, at: "latest" | bigint = "latest") => {
      const [record = null] = await chain.recordsOf([unwrap(parseTxId(txId))], at);
      return record;
    },
  };
}
