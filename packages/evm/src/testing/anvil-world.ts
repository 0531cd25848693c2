import { bytesToHex, type ResultItem, recordKeyOf } from "@quorate/core";
import type { ChainReceipt, Hex, UnsignedTransaction } from "@quorate/core/ports";
import { askRpc, startAnvil, waitUntil } from "@quorate/dev/servers";
import {
  CHAIN_CLUSTER,
  deliveryOf,
  type TestCluster,
  type TestClusterOptions,
  testCluster,
  txIdOf,
} from "@quorate/testkit";
import { afterAll, expect } from "vitest";
import { deployRecorder } from "../deploy.ts";
import { createEvmChain, type EvmChainOptions } from "../records/evm-chain.ts";
import { parseHex } from "../rpc/hex.ts";
import { createCertificateSigner, recoverSigner } from "../signer/certificate-signer.ts";
import { createLocalSigner } from "../signer/local-signer.ts";
import { hex, parts } from "./test-world.ts";

export type AnvilWorld = Awaited<ReturnType<typeof useAnvilWorld>>;

/** A cluster whose trustees have real EVM keys. */
export function evmCluster(options: TestClusterOptions): TestCluster {
  const certifierOf = (seed: Uint8Array) =>
    createCertificateSigner({ privateKey: bytesToHex(seed) });
  return testCluster({ ...options, evm: { certifierOf, recover: recoverSigner } });
}

// A reorg must not reach the deployment, or it would take the contract away.
const BLOCKS_AFTER_DEPLOYMENT = "0x10";

/** Starts an Anvil with the contract on it, for all tests of a file. */
export async function useAnvilWorld() {
  const anvil = await startAnvil({ chainId: 31_337 });
  afterAll(() => anvil.stop());
  const account = (index: number) =>
    anvil.accounts[index] ?? expect.fail("anvil has no such account");
  /** One of Anvil's rich accounts, which every Anvil has. */
  const payer = (index: number) => ({
    rpcUrls: [anvil.rpcUrl],
    chainId: anvil.chainId,
    ...account(index),
  });
  const submitter = createLocalSigner(account(1));
  const cluster = evmCluster(CHAIN_CLUSTER);
  const recorder = await deployRecorder(payer(0), { first: cluster.set }, parts());
  /** Sends one JSON-RPC request, past all code under test. */
  const call = async (method: string, ...params: unknown[]): Promise<unknown> => {
    const answer = await askRpc(anvil.rpcUrl, method, params);
    if (answer === null || "error" in answer) expect.fail(`${method}: ${JSON.stringify(answer)}`);
    return answer.result;
  };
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
      parts(),
    );
  const chain = connect();
  await chain.start();

  /** A batch with signatures of as many trustees as must, or of those given by index. */
  const delivery = (items: readonly ResultItem[], by?: readonly number[]) =>
    deliveryOf(cluster, items, chain.domain, by);

  /** Signs the submitter's transaction with a batch, without sending it. */
  const sign = async (items: readonly ResultItem[], changes: Partial<UnsignedTransaction> = {}) => {
    const batch = delivery(items);
    return await submitter.sign({
      chainId: anvil.chainId,
      nonce: await chain.transactionCount(submitter.address, "pending"),
      to: recorder.address,
      data: chain.encodeDelivery(batch),
      valueWei: 0n,
      gasLimit: (await chain.simulateDelivery(submitter.address, batch)).gasLimit,
      fees: await chain.suggestFees(),
      ...changes,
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
    payer,
    recorder,
    chain,
    cluster,
    submitter,
    connect,
    delivery,
    sign,
    rpc: call,
    record: async (items: readonly ResultItem[], changes?: Partial<UnsignedTransaction>) => {
      const { hash, raw } = await sign(items, changes);
      expect(await chain.send(raw)).toMatchObject({ kind: "accepted" });
      return await mined(hash);
    },
    /** Sends a call of the contract as it is, or of another one. */
    transact: async (data: Hex, { to = recorder.address, valueWei = 0n } = {}) => {
      const sent = { from: submitter.address, to, data, gas: "0x1000000", value: hex(valueWei) };
      const hash = parseHex(await call("eth_sendTransaction", sent)) ?? expect.fail("no hash");
      return await mined(hash, connect({ contractAddress: to }));
    },
    keyOf: (txId: string) => recordKeyOf(cluster.set.clusterId, txIdOf(txId)),
  };
}
